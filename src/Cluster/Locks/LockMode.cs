namespace Cluster.Locks;

/// <summary>Specifies how a lock is held, and which other holders can share it.</summary>
public enum LockMode
{
    /// <summary>The lock is not shared.</summary>
    Exclusive,

    /// <summary>The lock is shared with other readers and at most one upgradeable reader.</summary>
    Shared,

    /// <summary>
    /// The lock is shared with readers, but not with another upgradeable reader. It can become exclusive without being released.
    /// </summary>
    Upgradeable,

    /// <summary>The holder has permits of a semaphore, which it shares with as many others as the limit allows.</summary>
    Permits,
}
