using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Durability;

/// <summary>The position of a silo's log, saved in grain storage so that an older copy of the log can be detected.</summary>
/// <remarks>
/// If a start detects data loss, the mark and that start's record are preserved until the replicas have caught up. Every restart then
/// detects the same loss, and the newest folder passes the check if the operator restores it.
/// </remarks>
/// <param name="Incarnation">The identity of the log.</param>
/// <param name="Position">A record that was durable in it.</param>
/// <param name="Actor">The silo's actor ID for counters, sets and maps. A silo that lost some of its changes needs a new one.</param>
internal sealed record LogMark(ulong Incarnation, long Position, long Actor)
{
    /// <summary>The mark of a log: the stored one, unless that is another log's.</summary>
    public static LogMark Of(ulong incarnation, LogMark? stored) =>
        stored?.Incarnation == incarnation ? stored : new LogMark(incarnation, 0, (long)incarnation);

    /// <summary>Checks the log, as found at startup, for data loss.</summary>
    public Evidence CheckForLoss(LogStart start) => start.Last < Position ? Evidence.Lost : start.IsCut ? Evidence.Cut : Evidence.Restarted;
}
