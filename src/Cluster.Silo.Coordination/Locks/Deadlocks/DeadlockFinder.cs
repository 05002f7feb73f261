using Cluster.Locks.Protocol;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>
/// Finds deadlocks in scans of the shards and participants, using only the entries that two consecutive scans share. Does no I/O.
/// </summary>
/// <remarks>
/// A scan is not a snapshot, so a cycle in it may consist of waits that never coexisted. Entries in both scans existed from the end of the
/// first to the start of the second, and a deadlock is a stable property (K. M. Chandy, L. Lamport, "Distributed Snapshots", 1985; on
/// scanning twice, J. Misra, "Detecting Termination of Distributed Computations Using Markers", 1983). A release may still be in flight to
/// a shard or participant, so the clients must confirm the result: see <see cref="ClaimQuestion"/> and <see cref="Confirmed"/>.
/// </remarks>
internal sealed class DeadlockFinder
{
    private HashSet<object> _last = [];

    /// <summary>
    /// Processes a scan, which must have started after the previous one completed. Returns the entries deadlocked in both, or null.
    /// </summary>
    public WaitGraph? ProcessScan(IEnumerable<GraphEntry> collected)
    {
        var entries = collected.ToList();
        var graph = new WaitGraph(entries.Where(entry => _last.Contains(entry.Identity)));
        _last = [.. entries.Select(entry => entry.Identity)];
        return graph.Deadlocked();
    }

    /// <summary>Restricts the result of <see cref="ProcessScan"/> to the entries that clients and coordinators confirm.</summary>
    /// <param name="entries">The entries that appeared to be deadlocked.</param>
    /// <param name="standing">The claims that their clients confirmed.</param>
    /// <param name="running">
    /// The transaction attempts that their coordinators report as running. Any other attempt will release its items, and no longer blocks
    /// its caller.
    /// </param>
    public static WaitGraph Confirmed(
        IEnumerable<GraphEntry> entries, IReadOnlySet<ClaimEntry> standing, IReadOnlySet<TransactionId> running) => new(entries
            .Where(entry => entry is ClaimEntry claim ? standing.Contains(claim) : running.Contains(entry.Transaction!.Id))
            .Select(entry => entry is ClaimEntry { Transaction: { } transaction } claim && !running.Contains(transaction.Id)
                ? claim with { IsTransactionOver = true }
                : entry));
}
