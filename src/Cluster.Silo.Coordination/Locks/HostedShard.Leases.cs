using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks;

/// <summary>Holds a lease call until the shard has decided it.</summary>
internal sealed partial class HostedShard
{
    private static readonly TimeSpan LeaseQueueTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LeaseStorageTimeout = TimeSpan.FromSeconds(2);

    private TaskCompletionSource? _leaseChanged;
    private long _leaseChanges;

    public async Task<LeaseAnswer> LeaseAsync(LeaseCall call)
    {
        var (since, wasReleased) = (_host.Now, false);
        while (true)
        {
            var (answer, changed) = (new LeaseAnswer(LeaseOutcome.Undecided), Task.CompletedTask);
            Do((shard, now) =>
            {
                answer = shard.Lease(call, since, now);
                changed = (_leaseChanged ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            });

            // A release returns only when it is stored, so that the caller's next request finds the lock free.
            wasReleased |= answer.Outcome == LeaseOutcome.Released;
            if (answer.Outcome is LeaseOutcome.Held or LeaseOutcome.Absent)
                return wasReleased ? new(LeaseOutcome.Released) : answer;

            var isQueued = answer.Outcome == LeaseOutcome.Queued;
            var timeout = !isQueued ? LeaseStorageTimeout : call.Wait < LeaseQueueTimeout ? call.Wait : LeaseQueueTimeout;
            var left = since + timeout - _host.Now;
            if (left < TimeSpan.FromMilliseconds(1) || _shard!.IsStopped)
                return isQueued ? answer : new(LeaseOutcome.Undecided);

            await changed.WaitAsync(left, _host.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void WakeLeaseCalls()
    {
        if (_leaseChanges == _shard!.LeaseChanges && !_shard.IsStopped)
            return;

        _leaseChanged?.SetResult();
        (_leaseChanged, _leaseChanges) = (null, _shard.LeaseChanges);
    }
}
