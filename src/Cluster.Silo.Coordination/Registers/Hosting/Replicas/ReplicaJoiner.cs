using System.Collections.Concurrent;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Lets this silo's replicas catch up with the configurations that they are members of.</summary>
internal sealed class ReplicaJoiner(
    ReplicaHosts hosts,
    ReplicaStorage storage,
    ConvergentReplicas convergent,
    RegisterConfigurations configurations,
    IOptions<ClusterRegistersOptions> options,
    TimeProvider time,
    ILogger<ReplicaJoiner> logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StalledPause = TimeSpan.FromMilliseconds(250);

    /// <summary>How long to wait for an unresponsive source before relying on restarted sources without it.</summary>
    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A transfer that receives no page for this long is abandoned, and the master requests a new one. A source that was in doubt may have
    /// caught up by then.
    /// </summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<int, (long Epoch, Task Joining)> _joining = new();

    /// <summary>Starts catching up, unless that is already in progress or complete.</summary>
    public void Join(ShardConfiguration target)
    {
        lock (_joining)
        {
            if (_joining.TryGetValue(target.Shard, out var known) && known.Epoch == target.Configuration.Epoch
                && !known.Joining.IsCompleted)
            {
                return;
            }
            _joining[target.Shard] = (target.Configuration.Epoch, Task.Run(() => JoinAsync(target)));
        }
    }

    private async Task JoinAsync(ShardConfiguration target)
    {
        try
        {
            if (await storage.Replicas.JoinAsync(target.Shard, hosts.Local, target.Configuration) is not { } transfer)
                return;
            var (epoch, lastPage) = (target.Configuration.Epoch, time.GetTimestamp());
            var pages = new PageFetcher(transfer, (source, request) => FetchAsync(target.Shard, source, request));
            while (!transfer.IsComplete)
            {
                if (time.GetElapsedTime(lastPage) > StallTimeout || (await storage.Replicas.GetEpochsAsync(target.Shard)).Epoch > epoch)
                    return;
                if (await pages.NextAsync())
                    lastPage = time.GetTimestamp();
                else
                    await PauseAsync(target.Shard, transfer, hasWaited: time.GetElapsedTime(lastPage) > SourceTimeout);
            }

            configurations.Stall(target.Shard, epoch, reason: null);

            // This silo's next weaker writes must be newer than the ones that it takes over.
            foreach (var value in transfer.Merged.Weak.Values)
                convergent.ClockOf(target.Shard).TryWitness(value.Version.At);
            await storage.Replicas.InstallAsync(target.Shard, transfer);
        }
        catch (Exception failure)
        {
            logger.Throttled().JoinFailed(failure, target.Shard);
        }
    }

    private async Task PauseAsync(int shard, StateTransfer transfer, bool hasWaited)
    {
        if (hasWaited)
            transfer.Tally.StopWaiting(RegisterMaster.GivenUp(options.Value));
        if (transfer.IsComplete)
            return;

        // In-memory shards automatically restart empty when they lose their majority.
        if (hasWaited && !RegisterShards.IsInMemory(shard))
            configurations.Stall(shard, transfer.Configuration.Epoch, StalledTransfer.Explain(transfer.Tally));
        await Task.Delay(hasWaited ? StalledPause : Pause, time);
    }

    private async Task<FetchResponse?> FetchAsync(int shard, string source, FetchRequest request)
    {
        try
        {
            if (source == hosts.Local)
                return await storage.Replicas.FetchAsync(shard, request);
            return hosts.Find(source) is { } host ? await host.FetchAsync(shard, request) : null;
        }
        catch (Exception failure)
        {
            logger.FetchFailed(failure, shard, source);
            return null;
        }
    }
}
