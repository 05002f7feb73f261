using Cluster.Locks;

namespace Cluster.Shared;

/// <summary>The audit record of a lock that was forced open.</summary>
/// <param name="Name">The lock's name.</param>
/// <param name="IsSemaphore">Whether it is a semaphore.</param>
/// <param name="Through">The highest revoked fencing token, as a decimal string.</param>
/// <param name="At">When the lock was broken (UTC, by the silo's clock).</param>
/// <param name="By">The operator's name.</param>
/// <param name="Reason">The operator's reason.</param>
/// <param name="Holders">The client processes that held it.</param>
internal sealed record BrokenLock(
    string Name, bool IsSemaphore, string Through, DateTimeOffset At, string By, string Reason, IReadOnlyList<string> Holders)
{
    public static BrokenLock From(LockBreakRecord record) => new(
        record.Name, record.IsSemaphore, LockInUse.Token(record.Through), record.At, record.By, record.Reason, record.Holders);
}
