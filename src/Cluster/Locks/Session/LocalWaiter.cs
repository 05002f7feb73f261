namespace Cluster.Locks.Session;

/// <summary>A caller that waits for a lock.</summary>
internal sealed class LocalWaiter : TaskCompletionSource<LockHandle?>
{
    public LocalWaiter() : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
    }

    /// <summary>Whether the request is refused unless it can be granted immediately.</summary>
    public bool NoWait { get; init; }

    /// <summary>What has taken the request of a waiter that was deferred; null until then.</summary>
    public IClaimManager? Manager { get; set; }

    /// <summary>The waiter's node in the process's local queue.</summary>
    public LinkedListNode<LocalWaiter>? Node { get; set; }
}
