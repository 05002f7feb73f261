namespace Cluster.Transactions.Running;

/// <summary>A call that a transaction is waiting for. The task completes when the call should be abandoned.</summary>
/// <param name="since">When the call started.</param>
internal sealed class PendingCall(TimeSpan since) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public TimeSpan Since => since;
}
