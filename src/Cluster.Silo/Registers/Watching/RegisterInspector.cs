using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Registers.Watching;

/// <summary>Asks all silos what their replicas hold. A cut that somebody makes with a drill does not keep it from asking.</summary>
[StatelessWorker(1), Reentrant]
[GrainType("registerinspector")]
internal sealed class RegisterInspector(
    ReplicaHosts hosts, RegisterConfigurations configurations, RegisterHomes homes, TimeProvider time, ILogger<RegisterInspector> logger) : Grain, IRegisterInspector
{
    /// <summary>How long a silo that has just started may take to learn which silos hold what.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public async Task<RegisterStatus[]> ListAsync(string prefix, int limit)
    {
        await WaitUntilServedAsync();
        var names = new FirstNames(limit);
        foreach (var key in (await AskAllAsync(host => host.NamesAsync(prefix, limit))).SelectMany(silo => silo.Answer).Distinct(StringComparer.Ordinal))
        {
            // Silos of an earlier version name some of the platform's own, too.
            if (!ReservedNames.Has(RegisterKeys.NameOf(key)))
                names.Add(key);
        }

        return (await LookAsync(names.Take())).Found;
    }

    public async Task<RegisterStatus[]> DescribeAsync(string name)
    {
        await WaitUntilServedAsync();
        var (found, isCertain) = await LookAsync(RegisterKeys.Of(name));
        return found.Length > 0 || isCertain
            ? found
            : throw new QuorumUnreachableException($"Too few replicas answered to tell whether there is a register '{name}'.", mayHaveTakenEffect: false);
    }

    public async Task<RegisterStatistics> StatisticsAsync() =>
        RegisterStatistics.Sum((await AskAllAsync(host => host.CountAsync())).Select(silo => silo.Answer));

    /// <summary>As long as nobody knows which silos hold what, all registers would seem absent.</summary>
    private async Task WaitUntilServedAsync()
    {
        if (!configurations.Serving.IsCompleted)
            await Task.WhenAny(configurations.Serving, Task.Delay(Patience, time));
        if (!configurations.Serving.IsCompleted)
        {
            throw new QuorumUnreachableException(
                $"Registers cannot be looked at now. {configurations.Problem?.Reason ?? "It is not known yet which silos hold them."}", mayHaveTakenEffect: false);
        }
    }

    /// <summary>The registers that some replica knows, and whether a majority of the replicas of each other one answered.</summary>
    private async Task<(RegisterStatus[] Found, bool IsCertain)> LookAsync(string[] keys)
    {
        if (keys.Length == 0)
            return ([], true);
        var views = (await AskAllAsync(host => host.LookAsync(keys))).ToDictionary(silo => silo.Name, silo => silo.Answer, StringComparer.Ordinal);
        var (map, home) = (configurations.Latest, homes.All());
        var (found, isCertain) = (new List<RegisterStatus>(), true);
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
                Replicas = ReplicaComparison.Compare([.. members.Select(member => (member, views.GetValueOrDefault(member)?.Registers[index], views.GetValueOrDefault(member)?.Votes[shard]))]),
            });
        }

        return ([.. found], isCertain);
    }

    private async Task<List<(string Name, TAnswer Answer)>> AskAllAsync<TAnswer>(Func<IReplicaHost, Task<TAnswer>> ask)
    {
        var answers = await Task.WhenAll(hosts.Names.Select(name => AskAsync(name, ask)));
        return [.. answers.Where(silo => silo.IsAnswered).Select(silo => (silo.Name, silo.Answer!))];
    }

    private async Task<(string Name, bool IsAnswered, TAnswer? Answer)> AskAsync<TAnswer>(string name, Func<IReplicaHost, Task<TAnswer>> ask)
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
