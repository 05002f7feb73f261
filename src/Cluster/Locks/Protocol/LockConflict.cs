namespace Cluster.Locks.Protocol;

/// <summary>The compatibility rules for lock modes.</summary>
internal static class LockConflict
{
    public static bool Between(LockMode held, LockMode wanted) => held switch
    {
        LockMode.Shared => wanted == LockMode.Exclusive,
        LockMode.Upgradeable => wanted != LockMode.Shared,
        _ => true,
    };

    /// <summary>Whether a holder blocks a waiter. Every semaphore holder does, since the waiter needs permits released.</summary>
    public static bool Between(Contender holder, Contender waiter)
    {
        var isItself = holder.Session == waiter.Session && holder.Claim == waiter.Claim; // an upgrading holder
        return !isItself && (waiter.Mode == LockMode.Permits || Between(holder.Mode, waiter.Mode));
    }
}
