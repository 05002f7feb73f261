using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage.Log;

namespace Cluster.Silo.Registers.Durability;

/// <summary>What grain storage remembers of a silo's log, so that an older copy of the log can be recognized.</summary>
/// <remarks>
/// After a start that shows a loss, the mark stays where it is and the start is not forgotten until the replicas have caught up.
/// So each further start finds the same, and the newest folder passes if the operator puts it back.
/// </remarks>
/// <param name="Incarnation">The identity of the log.</param>
/// <param name="Position">A record that was durable in it.</param>
/// <param name="Actor">Names the silo's changes of counters, sets and maps. A silo that forgot some of them needs a new name.</param>
internal sealed record LogMark(ulong Incarnation, long Position, long Actor)
{
    /// <summary>The mark of a log: the stored one, unless that is another log's.</summary>
    public static LogMark Of(ulong incarnation, LogMark? stored) =>
        stored?.Incarnation == incarnation ? stored : new LogMark(incarnation, 0, (long)incarnation);

    /// <summary>What a start shows of the log.</summary>
    public Recall Judge(LogStart start) => start.Last < Position ? Recall.Lost : start.IsCut ? Recall.Cut : Recall.Restarted;
}
