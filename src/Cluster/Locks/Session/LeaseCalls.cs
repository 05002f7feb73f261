using Cluster.Locks.Protocol;
using Cluster.Registers;

namespace Cluster.Locks.Session;

/// <summary>Sends calls for stored leases to their shards, and repeats them while a shard moves.</summary>
internal sealed class LeaseCalls(IGrainFactory grains, TimeProvider time)
{
    public const string NeedsUpgrade =
        "A silo of an earlier version grants only exclusive leases of the default length. Upgrade all silos.";

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Acquires or renews a lease.</summary>
    public async Task<LeaseReply> HoldAsync(LeaseCall call)
    {
        var answer = await SendAsync(call).ConfigureAwait(false);
        var lease = answer.Outcome == LeaseOutcome.Held ? ClusterLocks.LeaseOf(call.Request, answer.Token, answer.Duration) : null;
        return new(lease, IsPending: lease is null && call.Wait > TimeSpan.Zero);
    }

    public async Task<LeaseAnswer> SendAsync(LeaseCall call)
    {
        var shard = grains.GetGrain<ILockShardGrain>(LockShards.Of(call.Name)).AsReference<ILockLeaseGrain>();
        var began = time.GetTimestamp();
        var cause = "It cannot reach its storage, which needs a quorum of the silos with room on their disks. See 'cluster status'.";
        do
        {
            try
            {
                if (await shard.LeaseAsync(call).ConfigureAwait(false) is { Outcome: not LeaseOutcome.Undecided } answer)
                    return answer;
            }
            catch (TypeLoadException)
            {
                // Compatibility(0.3.0): The shard is on a silo that does not have this method.
                return call.IsPlain ? new(LeaseOutcome.Absent) : throw new LockRefusedException(NeedsUpgrade);
            }
            catch (Exception e) when (e is QuorumUnreachableException || WaitDeadline.IsTransportFailure(e))
            {
                cause = e.Message;
            }

            await Task.Delay(RetryInterval, time).ConfigureAwait(false);
        }
        while (call.Wait == TimeSpan.Zero && time.GetElapsedTime(began) < RetryTimeout);

        return call.Wait > TimeSpan.Zero
            ? new(LeaseOutcome.Undecided)
            : throw new OutcomeUnknownException($"The shard of the lock {call.Name} did not answer. Repeat the same call. {cause}");
    }
}
