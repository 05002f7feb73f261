using System.Diagnostics;
using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>
/// The callers that wait, in order, until their shard has acknowledged the earlier requests. They have no claim yet, so the garbage
/// collector has less to keep. A request that waits for a holder is acknowledged, and so delays none. Used only under the shard's lock.
/// </summary>
internal sealed class DeferredCallers(ClientShard shard) : IClaimManager
{
    /// <summary>With all shards, a process then has a few thousand requests in flight.</summary>
    private const int MaxUnacknowledged = 64;

    private readonly Queue<(LocalWaiter Waiter, LockTerms Terms, bool Sticky, LockRequester Behalf)> _callers = new();

    /// <summary>Whether a new caller must wait here.</summary>
    public bool IsNeeded => _callers.Count > 0 || shard.Link.Unacknowledged >= MaxUnacknowledged;

    public IClaimManager Add(LocalWaiter waiter, LockTerms terms, bool sticky, LockRequester behalf)
    {
        _callers.Enqueue((waiter, terms, sticky, behalf));
        return this;
    }

    /// <summary>Makes the requests for which there is room.</summary>
    public void Admit(TimeSpan now)
    {
        while (shard.Link.Unacknowledged < MaxUnacknowledged && _callers.TryDequeue(out var caller))
        {
            if (!caller.Waiter.Task.IsCompleted)
                caller.Waiter.Manager = shard.Ask(caller.Waiter, caller.Terms, caller.Sticky, caller.Behalf, now);
        }
    }

    public bool GiveUp(LocalWaiter waiter, TimeSpan now) => waiter.Manager?.GiveUp(waiter, now) ?? waiter.TrySetResult(null);

    void IClaimManager.Release(LockHandle handle, TimeSpan now) => throw new UnreachableException("A deferred caller has no handle.");
}
