using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Watching;

/// <summary>The events of the most recent attempts that this process has seen. Used only for diagnostics. Thread-safe.</summary>
/// <param name="capacity">How many attempts are kept; 0 for none.</param>
/// <param name="time">The clock.</param>
/// <param name="silo">The silo's name; null in a client.</param>
internal sealed class TransactionJournal(int capacity, TimeProvider time, string? silo)
{
    private const int MaxEvents = 64;

    /// <summary>The maximum number of attempts to search. The journal's capacity may be larger.</summary>
    private const int MaxSearched = 10_000;

    /// <summary>The maximum number of unfinished attempts that an eviction skips.</summary>
    private const int MaxSpared = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<TransactionId, Entry> _entries = [];
    private readonly Queue<TransactionId> _order = new();

    public OutcomeCounts Counts { get; } = new();

    /// <summary>Records an event at a local participant.</summary>
    public void Record(
        TransactionId transaction, string participant, TransactionEventKind kind, string? item = null,
        IReadOnlyList<string>? waitsFor = null, AbortCause? cause = null)
    {
        if (capacity == 0)
            return;
        var seen = new TransactionEvent
        {
            At = time.GetUtcNow(),
            Kind = kind,
            Participant = participant,
            Silo = silo,
            Item = item,
            WaitsFor = waitsFor ?? [],
            Cause = cause is { } known ? ClusterTransactions.Public(known) : null,
        };
        lock (_gate)
            Find(transaction).Add(seen);
    }

    public void Add(AttemptReport report)
    {
        if (capacity == 0)
            return;
        lock (_gate)
        {
            var entry = Find(report.Id);
            entry.Participants = report.Participants;
            foreach (var seen in report.Events)
                entry.Add(seen);
        }
    }

    /// <summary>Returns marks for the newest attempts in the filter's time range.</summary>
    public AttemptMark[] Find(TransactionFilter filter)
    {
        lock (_gate)
        {
            return
            [
                .. _order.Reverse()
                    .Take(MaxSearched)
                    .Where(id => !(id.StartedAt < filter.From?.UtcTicks) && !(id.StartedAt >= filter.To?.UtcTicks))
                    .Select(id => _entries[id].Mark(id.Name, filter)),
            ];
        }
    }

    /// <summary>Returns the retained attempts that have these names.</summary>
    public TransactionStatus[] Describe(string[] names)
    {
        var wanted = names.ToHashSet(StringComparer.Ordinal);
        lock (_gate)
            return [.. _entries.Where(kept => wanted.Contains(kept.Key.Name)).Select(kept => kept.Value.Status(kept.Key))];
    }

    private Entry Find(TransactionId transaction)
    {
        if (_entries.TryGetValue(transaction, out var known))
            return known;
        if (_entries.Count >= capacity)
            DropOne();
        _order.Enqueue(transaction);
        return _entries[transaction] = new Entry();
    }

    private void DropOne()
    {
        for (var spared = 0; spared < MaxSpared && spared < _order.Count && !_entries[_order.Peek()].IsOver; spared++)
            _order.Enqueue(_order.Dequeue());
        _entries.Remove(_order.Dequeue());
    }

    private sealed class Entry
    {
        private readonly List<TransactionEvent> _events = [];

        public string[] Participants { get; set; } = [];

        public bool IsOver { get; private set; }

        public void Add(TransactionEvent seen)
        {
            IsOver |= seen.Kind is TransactionEventKind.Committed or TransactionEventKind.Aborted;
            if (_events.Count < MaxEvents
                || (seen.Kind is TransactionEventKind.Committed or TransactionEventKind.Aborted && _events.Count < 2 * MaxEvents))
            {
                _events.Add(seen);
            }
        }

        public AttemptMark Mark(string name, TransactionFilter filter) => AttemptMark.Of(name, _events, Participants, filter);

        public TransactionStatus Status(TransactionId id) => TransactionStatus.Of(
            id.Name, id.Attempt, new DateTimeOffset(id.StartedAt, TimeSpan.Zero), [.. _events.OrderBy(one => one.At)], Participants);
    }
}
