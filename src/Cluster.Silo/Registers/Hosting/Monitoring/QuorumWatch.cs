using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Asks the silos whether their replicas vote. A silo that answers pings may still not vote: its disk may be new, old or full.
/// </summary>
internal sealed partial class QuorumWatch(
    ReplicaHosts hosts, RegisterConfigurations configurations, TimeProvider time, IFatalErrorHandler fatal, ILogger<QuorumWatch> logger)
    : SiloLoop(fatal), IQuorumStatus
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntervalWithoutQuorum = TimeSpan.FromMilliseconds(500);

    /// <summary>Every change of a shard's members, and every sweep, leaves it without a quorum for a moment.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(3);

    private volatile string? _problem;

    public string? Problem => _problem;

    protected override async Task RunAsync(CancellationToken stopping)
    {
        Dictionary<int, long> lostAt = [];
        while (true)
        {
            await Task.Delay(lostAt.Count == 0 ? Interval : IntervalWithoutQuorum, time, stopping);
            var votes = await CountAsync().WaitAsync(stopping);
            var now = time.GetTimestamp();
            lostAt = Enumerable.Range(0, RegisterShards.Count).Where(shard => votes?.HasQuorum(shard) != true)
                .ToDictionary(shard => shard, shard => lostAt.GetValueOrDefault(shard, now));
            var lasting = lostAt.Keys.Where(shard => time.GetElapsedTime(lostAt[shard], now) >= ReportAfter).ToList();
            configurations.ReportLostDisks(votes?.ExplainLostDisks(lasting));
            _problem = lasting.Count == 0 ? null : votes?.Explain(lasting)
                ?? $"No quorum for registers. {configurations.Problem?.Reason ?? "It is not known yet which silos hold them."}";
        }
    }

    /// <summary>Returns null while this silo has no map to serve registers by.</summary>
    private async Task<VoteCount?> CountAsync()
    {
        if (configurations.Latest is not { IsDisputed: false } map)
        {
            return null;
        }

        var names = map.Shards.SelectMany(shard => shard.Members.Concat(shard.Sources)).Select(member => member.Name).Distinct();
        var answers = await Task.WhenAll(names.Select(AskAsync));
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
