using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>Finds deadlocks among transactions. The victim of a cycle is its youngest transaction, so all silos choose the same.</summary>
internal static class WaitCycles
{
    public static HashSet<TransactionId> FindVictims(IEnumerable<ContendedItem> items)
    {
        // A waiter needs all other holders to leave, or queues behind a waiter that does.
        var blockers = items
            .SelectMany(item => item.Waiters.SelectMany(_ => item.Holders, (waiter, holder) => (From: IdOf(waiter), To: IdOf(holder))))
            .Where(wait => wait.From != wait.To)
            .ToLookup(wait => wait.From, wait => wait.To);
        HashSet<TransactionId> victims = [], older = [];
        foreach (var transaction in blockers.Select(waits => waits.Key).Order())
            (WaitsForItself(transaction, blockers, older) ? victims : older).Add(transaction);
        return victims;
    }

    private static TransactionId IdOf(ItemContender contender) => contender.Transaction.Id;

    private static bool WaitsForItself(TransactionId start, ILookup<TransactionId, TransactionId> blockers, HashSet<TransactionId> through)
    {
        var (seen, open) = (new HashSet<TransactionId>(), new Stack<TransactionId>(blockers[start]));
        while (open.TryPop(out var next))
        {
            if (next == start)
                return true;
            if (!through.Contains(next) || !seen.Add(next))
                continue;
            foreach (var blocker in blockers[next])
                open.Push(blocker);
        }

        return false;
    }
}
