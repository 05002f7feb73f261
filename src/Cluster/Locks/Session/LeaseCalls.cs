using Cluster.Locks.Protocol;
using Cluster.Registers;

namespace Cluster.Locks.Session;

/// <summary>Sends calls for stored leases to their shards, and repeats them while a shard moves.</summary>
internal sealed class LeaseCalls(IGrainFactory grains, TimeProvider time)
{
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    public async Task<LeaseAnswer> SendAsync(LeaseCall call)
    {
        var shard = grains.GetGrain<ILockShardGrain>(LockShards.Of(call.Name));
        var began = time.GetTimestamp();
        var cause = "It cannot reach its storage, which needs a quorum of the silos with room on their disks. See 'cluster status'.";
        var isUnsent = true;
        do
        {
            try
            {
                if (await shard.LeaseAsync(call).ConfigureAwait(false) is { Outcome: not LeaseOutcome.Undecided } answer)
                    return answer;
                isUnsent = false;
            }
            catch (Exception e) when (e is QuorumUnreachableException || WaitDeadline.IsTransportFailure(e))
            {
                cause = e.Message;
                isUnsent &= e is ClusterUnreachableException;
            }

            await Task.Delay(RetryInterval, time).ConfigureAwait(false);
        }
        while (call.Wait == TimeSpan.Zero && time.GetElapsedTime(began) < RetryTimeout);

        if (call.Wait > TimeSpan.Zero)
            return new(LeaseOutcome.Undecided);

        throw isUnsent
            ? new ClusterUnreachableException(cause)
            : new OutcomeUnknownException($"The shard of the lock {call.Name} did not answer. Repeat the same call. {cause}");
    }
}
