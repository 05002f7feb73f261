using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// Applies a table's changes on arrival, and joins events when an epoch ends. So no event falls between the two halves of an update.
/// </summary>
internal sealed class TableJoinState<TEvent, TRow, T> : JoinState<TEvent, TRow, T>
{
    private const long NotableWait = 10 * TimeSpan.TicksPerSecond;
    private readonly string _title;
    private readonly TableSettings _settings;
    private readonly TableVersions _table;

    // Events wait for the end of their epoch, or in an as-of join for the watermark.
    private readonly List<JoinRow> _arrived = [];
    private readonly PriorityQueue<JoinRow, (long Time, long Id)> _waiting = new();
    private long _eventClock;
    private long? _stalledSince;

    public TableJoinState(OperatorNode<T> node, TableSettings settings, long epoch)
        : base(node, node.Parts.Functions[1], epoch) =>
        (_title, _settings, _table) = (node.Title, settings, new TableVersions(Store, settings));

    public override string? Problem => Flow.Run.Clock() - _stalledSince > NotableWait
        ? $"The {_title} holds events back until the table and all other inputs have passed their time. "
            + "If the table seldom changes, give its WithTime a short Idleness.After."
        : null;

    protected override IEnumerable<JoinRow> Rows => _table.Rows.Concat(_waiting.UnorderedItems.Select(item => item.Element));

    public override void Start(StreamFlow flow)
    {
        base.Start(flow);
        if (_settings.Kind == TableKind.Groups && flow.Run.Share.Rebuilds)
        {
            // The first epoch of a build sends all groups, as that build projects them.
            Take(new JoinRow(JoinRole.Clear, [], 0, default, []));
        }
    }

    public override bool TryClose(EpochClose close)
    {
        _arrived.ForEach(item => Join(item, long.MaxValue));
        _arrived.Clear();
        while (_waiting.TryPeek(out var item, out _) && Flow.Run.Rules.JoinHasPassed(close.Watermark, item.Time))
        {
            Store.Drop(_waiting.Dequeue());
            Join(item, item.Time);
            _stalledSince = null;
        }

        _table.Forget(close.Watermark);
        var isStalled = _waiting.TryPeek(out var first, out _) && first.Time < _eventClock;
        _stalledSince = isStalled ? _stalledSince ?? Flow.Run.Clock() : null;
        return true;
    }

    protected override void Take(JoinRow row)
    {
        if (row.Role != JoinRole.Event)
        {
            if (_table.Apply(row) is { } error)
                Flow.Fail(ReadRight(row), new InvalidOperationException(error));
        }
        else if (_settings.IsAsOf)
        {
            row.Stamp = Flow.Stamper?.Suspend(row.Time);
            Store.Keep(row);
            Index(row);
        }
        else
        {
            row.Stamp = Flow.Stamper?.Suspend();
            _arrived.Add(row);
        }
    }

    protected override void Index(JoinRow row)
    {
        if (row.Role == JoinRole.Event)
        {
            _waiting.Enqueue(row, (row.Time, row.Id));
            _eventClock = Math.Max(_eventClock, row.Clock);
        }
        else
        {
            _table.Index(row);
        }
    }

    protected override object? Describe(TEvent left, TRow? right) => left;

    private void Join(JoinRow item, long time)
    {
        // Only a rewind lets such an event in.
        if (!_table.Knows(item.Key, time))
        {
            Flow.Outcomes.Add(new EventCounts { Late = 1 });
            return;
        }

        Resume(item, time);
        foreach (var row in _table.AdvanceTo(item.Key, time).Where(row => row.Role != JoinRole.Tombstone))
        {
            item.IsMatched = true;
            Emit(item, row, item.Time, item.Clock);
        }

        if (!item.IsMatched && _settings.IsLeft)
            Emit(item, null, item.Time, item.Clock);
        else if (!item.IsMatched)
            Flow.Outcomes.Filter();
    }
}
