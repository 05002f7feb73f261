namespace Cluster.Locks.SharedMemory;

/// <summary>The layout of a lock's page. A zeroed page is a lock that has never been held.</summary>
internal static class SharedLockWord
{
    /// <summary>The session that holds the lock; 0 when none does.</summary>
    public const int Holder = 0;

    /// <summary>The newest fencing token. Written by the holder alone.</summary>
    public const int Token = 1;

    /// <summary>The last queue position issued.</summary>
    public const int Place = 2;

    /// <summary>The start of the queue. Each entry has two words: the waiting session (0 if none) and its position.</summary>
    public const int Queue = 16;

    public const int Page = 512;

    public const int Entries = (Page - Queue) / 2;

    public static int SessionOf(int entry) => Queue + (2 * entry);

    public static int PlaceOf(int entry) => Queue + (2 * entry) + 1;
}
