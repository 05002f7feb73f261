using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>Manages the claim that backs a handle. Called under the lock of the handle's shard.</summary>
internal interface IClaimManager
{
    /// <summary>Called when the handle is disposed.</summary>
    void Release(LockHandle handle, TimeSpan now);

    /// <summary>Withdraws a waiter. Returns false if its request was already granted or refused.</summary>
    bool GiveUp(LocalWaiter waiter, TimeSpan now);
}
