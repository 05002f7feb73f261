using Cluster.Locks;

namespace Cluster.Dashboard.Live;

/// <summary>A graph of waiters and the holders that block them.</summary>
/// <param name="Parties">The nodes. Parties that are not waiting come first.</param>
/// <param name="Waits">The edges.</param>
/// <param name="LeftOut">The number of contended locks omitted to keep the graph readable.</param>
public sealed record WaitForGraph(IReadOnlyList<WaitForGraph.Party> Parties, IReadOnlyList<WaitForGraph.Wait> Waits, int LeftOut)
{
    private const int MaxParties = 16;

    /// <summary>Builds the graph of the locks with the most waiters.</summary>
    public static WaitForGraph Of(IReadOnlyList<LockWait> waits)
    {
        var parties = new HashSet<Party>();
        var edges = new List<Wait>();
        var leftOut = 0;
        foreach (var contended in waits.GroupBy(w => (w.Lock, w.IsSemaphore)).OrderByDescending(l => l.Count()))
        {
            var own = contended.SelectMany(EdgesOf).GroupBy(e => e).Select(same => same.Key with { Count = same.Count() }).ToList();
            var added = own.SelectMany(e => new[] { e.Waiter, e.Holder }).Distinct().Count(party => !parties.Contains(party));
            if (parties.Count > 0 && parties.Count + added > MaxParties)
            {
                leftOut++;
                continue;
            }

            parties.UnionWith(own.SelectMany(e => new[] { e.Waiter, e.Holder }));
            edges.AddRange(own);
        }

        var reached = Reached(parties, edges);
        return new WaitForGraph(
            [.. parties.OrderBy(party => edges.Exists(e => e.Waiter == party)).ThenBy(party => party.Label, StringComparer.Ordinal)],
            [.. edges.Select(e => e with { InCycle = e.Waiter != e.Holder && reached[e.Holder].Contains(e.Waiter) })],
            leftOut);
    }

    /// <summary>Edges lead to holders. A reader that is blocked only by a writer ahead in the queue gets an edge to that writer.</summary>
    private static IEnumerable<Wait> EdgesOf(LockWait wait)
    {
        var holders = wait.WaitsFor.Where(party => party.Holds).ToList();
        return (holders.Count > 0 ? holders : wait.WaitsFor)
            .Select(holder => new Wait(Party.Of(wait.Waiter), Party.Of(holder), wait.Lock, wait.IsSemaphore, 1, InCycle: false));
    }

    /// <summary>Returns the transitive closure of the wait-for relation.</summary>
    private static Dictionary<Party, HashSet<Party>> Reached(IEnumerable<Party> parties, List<Wait> waits)
    {
        var next = waits.ToLookup(w => w.Waiter, w => w.Holder);
        return parties.ToDictionary(
            party => party,
            party =>
            {
                var reached = new HashSet<Party>();
                var open = new Stack<Party>(next[party]);
                while (open.TryPop(out var at))
                {
                    if (reached.Add(at))
                    {
                        foreach (var further in next[at])
                            open.Push(further);
                    }
                }

                return reached;
            });
    }

    /// <summary>A named lock owner, or all unnamed callers in one process.</summary>
    /// <param name="Id">A unique ID.</param>
    /// <param name="Label">The name of the owner, or the process.</param>
    /// <param name="Client">The process.</param>
    public sealed record Party(string Id, string Label, string Client)
    {
        /// <summary>Returns the node that a holder or waiter belongs to.</summary>
        public static Party Of(LockParty party) =>
            party.Owner is { } owner ? new Party(party.Id, owner, party.Client) : new Party(party.Client, party.Client, party.Client);
    }

    /// <summary>An edge of the graph.</summary>
    /// <param name="Waiter">The waiting party.</param>
    /// <param name="Holder">The blocking party.</param>
    /// <param name="Lock">The name of the lock.</param>
    /// <param name="IsSemaphore">Whether it is a semaphore.</param>
    /// <param name="Count">The number of waiting callers in the party.</param>
    /// <param name="InCycle">Whether the edge is in a cycle: the holder waits for the waiter, directly or indirectly.</param>
    public sealed record Wait(Party Waiter, Party Holder, string Lock, bool IsSemaphore, int Count, bool InCycle);
}
