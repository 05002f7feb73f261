using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Registers.Watching;

/// <summary>Queries the replicas on all silos. Its queries bypass the cuts of a partition drill.</summary>
[StatelessWorker(1), Reentrant]
[GrainType("registerinspector")]
internal sealed class RegisterInspector(
    ReplicaHosts hosts, PrefixHosts prefixes, RegisterDispatcher dispatcher, RegisterConfigurations configurations, RegisterHomes homes,
    TimeProvider time, ILogger<RegisterInspector> logger) : Grain, IRegisterInspector
{
    /// <summary>How long to wait for a new silo to learn the map, or for a replica of every shard to respond.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(3);

    public async Task<RegisterStatus[]> ListAsync(string prefix, int limit)
    {
        await WaitUntilServedAsync();

        // A lagging replica lists deleted registers. They must not crowd out existing ones.
        for (var asked = limit; ; asked = (int)Math.Min(2L * asked, int.MaxValue))
        {
            var keys = await NamesAsync(prefix, asked);
            if (keys.Length == 0)
                return [];

            var (found, _, deleting) = Compare(keys, await AskEveryShardAsync(host => host.LookAsync(keys)));
            var deleted = await FindDeletedAsync(deleting);
            var existing = found.Where(status => status.Exists && !deleted.Contains(status)).Take(limit).ToArray();
            if (existing.Length == limit || keys.Length < asked)
                return existing;
        }
    }

    public async Task<string[]> ListReservedAsync(int shard, string prefix, string after)
    {
        await WaitUntilServedAsync();
        var answers = await AskEveryShardAsync(host => host.ReservedNamesAsync(shard, prefix, after));
        return RegisterCensus.FirstPage(answers.SelectMany(silo => silo.Answer).Distinct(StringComparer.Ordinal));
    }

    public Task<PrefixReply> FollowAsync(string silo, PrefixQuestion question) => prefixes.AskAsync(silo, question);

    public async Task<RegisterStatus[]> DescribeAsync(string name)
    {
        await WaitUntilServedAsync();
        var keys = RegisterKeys.Of(name);
        var (found, isCertain, _) = Compare(keys, await AskAllAsync(host => host.LookAsync(keys)));
        return found.Length > 0 || isCertain
            ? found
            : throw new QuorumUnreachableException(
                $"Too few replicas answered to determine whether there is a register '{name}'.", mayHaveTakenEffect: false);
    }

    public async Task<RegisterStatistics> StatisticsAsync() =>
        RegisterStatistics.Sum((await AskAllAsync(host => host.CountAsync())).Select(silo => silo.Answer));

    /// <summary>Waits for the register map, without which all registers would appear absent.</summary>
    private async Task WaitUntilServedAsync()
    {
        await configurations.Serving.WaitAsync(WaitTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!configurations.Serving.IsCompleted)
        {
            throw new QuorumUnreachableException(
                $"Registers cannot be inspected now. {configurations.Problem?.Reason ?? "It is not known yet which silos hold them."}",
                mayHaveTakenEffect: false);
        }
    }

    private async Task<string[]> NamesAsync(string prefix, int limit)
    {
        var (names, answers) = (new FirstNames(limit), await AskEveryShardAsync(host => host.NamesAsync(prefix, limit)));
        foreach (var key in answers.SelectMany(silo => silo.Answer).Distinct(StringComparer.Ordinal))
            names.Add(key);

        return names.Take();
    }

    /// <summary>Checks deletions with strong reads, since a deletion is acknowledged before any replica learns it is decided.</summary>
    private async Task<HashSet<RegisterStatus>> FindDeletedAsync(List<RegisterStatus> deleting)
    {
        var reads = await Task.WhenAll(deleting.Select(status => Task.Run(() => dispatcher.ExecuteHereAsync(new RegisterOp
        {
            Id = new RegisterOpId(Guid.NewGuid(), 0),
            Name = status.Name,
            Durability = status.Type == RegisterType.Replicated ? RegisterDurability.Replicated : RegisterDurability.Durable,
            Kind = RegisterOpKind.Read,
            Timeout = TimeSpan.FromSeconds(1),
        }))));
        return [.. deleting.Where((_, index) => reads[index] is { Kind: RegisterReplyKind.Done, Value: null })];
    }

    /// <summary>
    /// The registers that some replica knows; whether a majority of the replicas of each other one answered; and those that seem to exist
    /// while a replica has accepted their deletion.
    /// </summary>
    private (RegisterStatus[] Found, bool IsCertain, List<RegisterStatus> Deleting) Compare(
        string[] keys, List<(string Name, ReplicaViews Answer)> answers)
    {
        var views = answers.ToDictionary(silo => silo.Name, silo => silo.Answer, StringComparer.Ordinal);
        var (map, home) = (configurations.Latest, homes.All());
        var (found, isCertain, deleting) = (new List<RegisterStatus>(), true, new List<RegisterStatus>());
        for (var index = 0; index < keys.Length; index++)
        {
            var shard = RegisterKeys.ShardOf(keys[index]);
            var members = map?.Shards[shard].Members.Select(member => member.Name).Order(StringComparer.Ordinal).ToList() ?? [];
            if (!members.Any(member => views.GetValueOrDefault(member)?.Registers[index] is not null))
            {
                isCertain &= members.Count(views.ContainsKey) >= ReplicaConfiguration.QuorumOf(members.Count);
                continue;
            }

            found.Add(new RegisterStatus
            {
                Name = RegisterKeys.NameOf(keys[index]),
                Type = RegisterKeys.TypeOf(keys[index]),
                Shard = shard,
                Epoch = map?.Shards[shard].Epoch ?? 0,
                Home = home[shard],
                ExpiresAt = members.Select(member => views.GetValueOrDefault(member)?.Registers[index]).MaxBy(view => view?.Version)
                    is { Exists: true } newest ? newest.ExpiresAt : null,
                Replicas = ReplicaComparison.Compare(
                [
                    .. members.Select(member =>
                        (member, views.GetValueOrDefault(member)?.Registers[index], views.GetValueOrDefault(member)?.Votes[shard])),
                ]),
            });
            if (found[^1].Exists && views.Values.Any(silo => silo.Registers[index]?.Deletion > found[^1].Version))
                deleting.Add(found[^1]);
        }

        return ([.. found], isCertain, deleting);
    }

    /// <summary>Without an answer from any of a shard's replicas, its registers would seem absent.</summary>
    private async Task<List<(string Name, TAnswer Answer)>> AskEveryShardAsync<TAnswer>(Func<IReplicaHost, Task<TAnswer>> ask)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var answers = await AskAllAsync(ask);
            var silent = configurations.Latest!.Shards.Select(shard => shard.Members.Select(member => member.Name))
                .FirstOrDefault(members => !answers.Any(silo => members.Contains(silo.Name)));
            if (silent is null)
                return answers;
            if (time.GetElapsedTime(start) >= WaitTimeout)
            {
                throw new QuorumUnreachableException(
                    $"Registers cannot be listed: some are held only by silos that did not answer ({string.Join(", ", silent)}). "
                        + "Start one of them, or try again.",
                    mayHaveTakenEffect: false);
            }

            await Task.Delay(WaitTimeout / 6, time);
        }
    }

    private async Task<List<(string Name, TAnswer Answer)>> AskAllAsync<TAnswer>(Func<IReplicaHost, Task<TAnswer>> ask)
    {
        var answers = await Task.WhenAll(hosts.Names.Select(name => AskAsync(name, ask)));
        return [.. answers.Where(silo => silo.IsAnswered).Select(silo => (silo.Name, silo.Answer!))];
    }

    private async Task<(string Name, bool IsAnswered, TAnswer? Answer)> AskAsync<TAnswer>(
        string name, Func<IReplicaHost, Task<TAnswer>> ask)
    {
        try
        {
            return hosts.FindUncut(name) is { } host ? (name, true, await ask(host)) : (name, false, default);
        }
        catch (Exception failure)
        {
            logger.NotInspected(failure, name);
            return (name, false, default);
        }
    }
}
