using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Asks the silos whether their replicas vote. A silo that answers pings may still not vote: its disk may be new, old or full.
/// A quiet silo mostly checks its own replicas, and alerts the other silos when they need attention.
/// </summary>
internal sealed partial class QuorumWatch(
    ReplicaHosts hosts, RegisterConfigurations configurations, ReplicaServices replicas, BackgroundClock clock, TimeProvider time,
    RegisterSpace space, IFatalErrorHandler fatal, ILogger<QuorumWatch> logger) : SiloLoop(fatal), IQuorumStatus
{
    private static readonly TimeSpan AlertInterval = BackgroundClock.QuietAfter / 2;

    /// <summary>Every change of a shard's members, and every sweep, leaves it without a quorum for a moment.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(3);

    private volatile string? _problem;
    private long _alertedAt;

    public string? Problem => _problem;

    protected override async Task RunAsync(CancellationToken stopping)
    {
        Dictionary<int, long> lostAt = [];
        var countedAt = time.GetTimestamp();
        while (true)
        {
            await clock.NextTick((lostAt.Count == 0 ? Schedule.OwnVotes : Schedule.AllVotes).Interval).WaitAsync(stopping);
            if (clock.IsQuiet && !clock.IsDue(Schedule.AllVotes, countedAt) && await IsSettledAsync(stopping))
                continue;

            var votes = await CountAsync().WaitAsync(stopping);
            var now = countedAt = time.GetTimestamp();
            AlertIfUnsettled(votes);
            lostAt = Enumerable.Range(0, RegisterShards.Count).Where(shard => votes?.HasQuorum(shard) != true)
                .ToDictionary(shard => shard, shard => lostAt.GetValueOrDefault(shard, now));
            space.StalledByFullDisks = lostAt.Keys.Where(shard => !RegisterShards.IsInMemory(shard) && lostAt[shard] != now)
                .Where(shard => votes?.FindFullDisk(shard) is not null)
                .ToDictionary(shard => shard, shard => votes!.FindFullDisk(shard)!);
            var lasting = lostAt.Keys.Where(shard => time.GetElapsedTime(lostAt[shard], now) >= ReportAfter).ToList();
            configurations.ReportLostDisks(votes?.ExplainLostDisks(lasting));
            _problem = lasting.Count == 0 ? null : votes?.Explain(lasting)
                ?? $"No quorum for registers. {configurations.Problem?.Reason ?? "It is not known yet which silos hold them."}";
        }
    }

    /// <summary>Checks this silo's replicas without a message. If their log fails or hangs, the count of all votes reports it.</summary>
    private async Task<bool> IsSettledAsync(CancellationToken stopping)
    {
        var status = replicas.DescribeAsync();
        await ((Task)status).WaitAsync(Schedule.AllVotes.Interval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return status.IsCompletedSuccessfully
            && configurations is { Problem: null, Latest: { } map }
            && new VoteCount(map.Shards, [await status]).IsSettled(hosts.Local);
    }

    private void AlertIfUnsettled(VoteCount? votes)
    {
        var isSettled = configurations.Problem is null && votes?.IsSettled(hosts.Local) == true;
        if (!isSettled || !configurations.Latest!.NeededNames.All(votes!.IsSettled))
            clock.Alert();

        if (!isSettled && time.GetElapsedTime(_alertedAt) >= AlertInterval)
        {
            _alertedAt = time.GetTimestamp();
            foreach (var name in hosts.Names.Where(name => !hosts.IsUnreachable(name)))
            {
                // A failed call can be ignored: the alert repeats for as long as its cause lasts.
                hosts.FindUncut(name)?.WakeAsync().Ignore();
            }
        }
    }

    /// <summary>Returns null while this silo has no undisputed register map.</summary>
    private async Task<VoteCount?> CountAsync()
    {
        if (configurations.Latest is not { IsDisputed: false } map)
            return null;

        var answers = await Task.WhenAll(map.NeededNames.Union([hosts.Local]).Select(AskAsync));
        return new VoteCount(map.Shards, [.. answers.OfType<ReplicaHostStatus>()]);
    }

    private async Task<ReplicaHostStatus?> AskAsync(string name)
    {
        try
        {
            return !hosts.IsUnreachable(name) && hosts.FindUncut(name) is { } host ? await host.DescribeAsync() : null;
        }
        catch (Exception failure)
        {
            // Whether the network or the silo's log has failed, its replicas do not vote.
            LogNoAnswer(logger, failure, name);
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "{Silo} did not report whether its replicas vote")]
    private static partial void LogNoAnswer(ILogger logger, Exception failure, string silo);
}
