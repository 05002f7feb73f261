using Cluster.LocalHosting.Control;

namespace Cluster.LocalHosting.Supervision;

/// <summary>Notifies waiters and subscribers when a resource's status changes.</summary>
internal sealed class StatusBoard
{
    private TaskCompletionSource _changed = NewSource();

    /// <summary>Raised on the thread that changes a status. Handlers must not block.</summary>
    public event Action<ResourceStatus>? StatusChanged;

    /// <summary>Completes at the next change. Get this task before reading the state, so that no change is missed.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public void Publish(ResourceStatus status)
    {
        StatusChanged?.Invoke(status);
        NotifyChanged();
    }

    public void NotifyChanged() => Interlocked.Exchange(ref _changed, NewSource()).SetResult();

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
