using Cluster.Locks;

namespace Cluster.Cli.Json;

/// <summary>The audit record of a lock that was forced open.</summary>
/// <param name="Through">The highest revoked fencing token, as a decimal string.</param>
internal sealed record LockBreakDocument(
    string Name, bool IsSemaphore, string Through, DateTimeOffset At, string By, string Reason, IReadOnlyList<string> Holders)
{
    public static LockBreakDocument From(LockBreakRecord record) => new(
        record.Name, record.IsSemaphore, LockDocument.Token(record.Through), record.At, record.By, record.Reason, record.Holders);
}
