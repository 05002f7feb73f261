namespace Cluster.Locks.Session;

/// <summary>A caller that waits for a lock.</summary>
internal sealed class LocalWaiter : TaskCompletionSource<LockHandle?>
{
    public LocalWaiter() : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
    }

    /// <summary>Whether the request is refused unless it can be granted immediately.</summary>
    public bool NoWait { get; init; }

    /// <summary>The waiter's node in the process's local queue.</summary>
    public LinkedListNode<LocalWaiter>? Node { get; set; }
}
