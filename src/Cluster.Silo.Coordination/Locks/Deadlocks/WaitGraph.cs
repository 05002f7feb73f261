using System.Text;

namespace Cluster.Silo.Locks.Deadlocks;

/// <summary>
/// A wait-for graph that finds deadlocks by reduction (R. C. Holt, "Some Deadlock Properties of Computer Systems", 1972). A flow that is
/// not blocked releases everything it holds, which may unblock other flows, and so on. The remaining waiters are deadlocked. Reduction is
/// also correct for semaphores, where a cycle does not imply a deadlock.
/// </summary>
internal sealed class WaitGraph
{
    private readonly Dictionary<Resource, Queue> _queues = [];
    private readonly Dictionary<FlowId, List<GraphEntry>> _holding = [];
    private readonly Dictionary<FlowId, int> _waiting = [];

    public WaitGraph(IEnumerable<GraphEntry> entries)
    {
        foreach (var entry in entries.OrderBy(entry => entry.Place))
        {
            var queue = QueueOf(entry);
            if (entry.Holds)
            {
                queue.Holders.Add(entry);
                Held(entry);
            }
            else
            {
                queue.Waiters.Add(entry);
                foreach (var flow in entry.BlockedFlows)
                    _waiting[flow] = _waiting.GetValueOrDefault(flow) + 1;
            }
        }
    }

    public IEnumerable<GraphEntry> Entries => _queues.Values.SelectMany(queue => queue.Holders.Concat(queue.Waiters));

    /// <summary>Reduces the graph in place. Returns it if deadlocked waiters remain, otherwise null.</summary>
    public WaitGraph? Deadlocked()
    {
        Reduce();
        return IsEmpty ? null : this;
    }

    /// <summary>
    /// Picks a victim in each cycle until no deadlock remains. The victim is the newest lock waiter whose flow holds a resource that others
    /// wait for. Every cycle has one, because a cycle cannot consist only of item waits or lie within one queue.
    /// </summary>
    public IReadOnlyList<Deadlock> BreakAll()
    {
        var found = new List<Deadlock>();
        for (Reduce(); !IsEmpty; Reduce())
        {
            var cycle = FindCycle();
            var victim = cycle.Where((_, i) => cycle[(i + cycle.Count - 1) % cycle.Count].WaitsFor.Holds)
                .Select(step => step.Wait)
                .OfType<ClaimEntry>()
                .MinBy(wait => (wait.Contender.Age, wait.Contender.Session, -wait.Contender.Claim));
            if (victim is not null)
                found.Add(new Deadlock(victim, Describe(cycle)));
            End(victim ?? cycle[0].Wait);
        }

        return found;
    }

    private bool IsEmpty => _waiting.Count == 0;

    private void Reduce()
    {
        foreach (var queue in _queues.Values)
            Advance(queue);
        var free = new Queue<FlowId>(_holding.Keys.Where(flow => !_waiting.ContainsKey(flow)));
        while (free.TryDequeue(out var flow))
        {
            if (!_holding.Remove(flow, out var held))
                continue;
            foreach (var entry in held)
            {
                var queue = QueueOf(entry);
                queue.Holders.Remove(entry);
                foreach (var granted in Advance(queue).Where(granted => !_waiting.ContainsKey(granted)))
                    free.Enqueue(granted);
            }
        }
    }

    /// <summary>Grants from the head of the queue until a waiter conflicts. Returns the flows whose waits ended.</summary>
    private List<FlowId> Advance(Queue queue)
    {
        var granted = new List<FlowId>();
        while (queue.Waiters is [var first, ..] && first.IsCompatibleWith(queue.Holders))
        {
            End(first);
            if (!first.IsUpgrade)
            {
                queue.Holders.Add(first);
                Held(first);
            }

            granted.AddRange(first.BlockedFlows);
        }

        return granted;
    }

    private void End(GraphEntry wait)
    {
        QueueOf(wait).Waiters.Remove(wait);
        foreach (var flow in wait.BlockedFlows)
        {
            if (--_waiting[flow] == 0)
                _waiting.Remove(flow);
        }
    }

    private void Held(GraphEntry entry)
    {
        if (!_holding.TryGetValue(entry.Keeper, out var held))
            _holding.Add(entry.Keeper, held = []);
        held.Add(entry);
    }

    /// <summary>Follows wait-for edges until a wait repeats. After reduction, every waiter waits for a blocked flow.</summary>
    private List<Step> FindCycle()
    {
        var waits = _queues.Values.SelectMany(queue => queue.Waiters).SelectMany(wait => wait.BlockedFlows.Select(flow => (flow, wait)))
            .ToLookup(pair => pair.flow, pair => pair.wait);
        var walked = new List<Step>();
        var wait = waits.SelectMany(ofFlow => ofFlow).OrderBy(first => first.Resource.Name, StringComparer.Ordinal)
            .ThenBy(first => first.Place).First();
        while (true)
        {
            var blocker = QueueOf(wait).WaitsFor(wait);
            walked.Add(new Step(wait, blocker));
            wait = blocker.Holds ? waits[blocker.Keeper].First() : blocker;
            if (walked.FindIndex(step => ReferenceEquals(step.Wait, wait)) is >= 0 and var begin)
                return walked[begin..];
        }
    }

    private static string Describe(List<Step> cycle)
    {
        var text = new StringBuilder();
        var named = cycle[0].Wait.ToString();
        text.Append(named);
        foreach (var (wait, waitsFor) in cycle)
        {
            // A holder and the next waiter in the cycle may differ: an owner holds, and the transaction that it runs waits.
            if (text.Length > named.Length)
                text.Append(wait.ToString() == named ? ", which" : $", for whom {wait}");
            named = waitsFor.ToString();
            text.Append(" waits for ").Append(wait.Resource).Append(waitsFor.Holds ? ", held by " : ", behind ").Append(named);
        }

        return text.ToString();
    }

    private Queue QueueOf(GraphEntry entry)
    {
        if (!_queues.TryGetValue(entry.Resource, out var queue))
            _queues.Add(entry.Resource, queue = new Queue());
        return queue;
    }

    private sealed record Step(GraphEntry Wait, GraphEntry WaitsFor);

    private sealed class Queue
    {
        public List<GraphEntry> Holders { get; } = [];

        public List<GraphEntry> Waiters { get; } = [];

        /// <summary>Returns an entry that blocks the waiter: a conflicting holder, or else the waiter just ahead of it.</summary>
        public GraphEntry WaitsFor(GraphEntry wait) =>
            Holders.Find(wait.ConflictsWith) ?? Waiters[Waiters.IndexOf(wait) - 1];
    }
}
