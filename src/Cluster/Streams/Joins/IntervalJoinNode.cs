using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The arguments of an interval join. The bounds are in ticks after the left event.</summary>
internal sealed record IntervalSettings(long From, long To, bool IsLeft)
{
    private const int MaxDays = 36_525;

    public static IntervalSettings Of(TimeSpan from, TimeSpan to, bool isLeft) =>
        from <= to && from.TotalDays >= -MaxDays && to.TotalDays <= MaxDays
            ? new(from.Ticks, to.Ticks, isLeft)
            : throw new ArgumentOutOfRangeException(
                nameof(to), $"A join cannot reach from {from} to {to}. Give the earlier bound first, and keep both within 100 years.");
}

/// <summary>Pairs an event with the kept events of the other input on arrival, and keeps it until nothing can match it.</summary>
internal sealed class IntervalJoinNode<TLeft, TRight, TKey, T>(NodeParts parts) : OperatorNode<T>(parts)
{
    private readonly IntervalSettings _settings = JsonSerializer.Deserialize<IntervalSettings>(parts.Settings!)!;

    public override string Title =>
        $"{(_settings.IsLeft ? "Left" : "")}Join of {TypeNames.Of(typeof(TLeft))} with {TypeNames.Of(typeof(TRight))} "
        + $"from {new TimeSpan(_settings.From)} to {new TimeSpan(_settings.To)}";

    public override IEnumerable<object?> Form =>
    [
        $"{new TimeSpan(_settings.From)} {new TimeSpan(_settings.To)}",
        new StoredType(StoredType.Left, typeof(TLeft)), new StoredType(StoredType.Right, typeof(TRight)),
        new StoredType(StoredType.Key, typeof(TKey)) { FollowsEquals = true },
        .. Parts.Functions.Take(2).Select(StreamPieces.TextOf),
    ];

    public override bool EmitsOnArrival => true;

    public override void Feed(StreamFlow flow, EventOutput output)
    {
        new JoinSender<TKey, TLeft>(flow, output, Parts, StoredType.Left, isDated: true)
            .SendEvents(Input<TLeft>(0), (Func<TLeft, TKey>)Parts.Functions[0], JoinRole.Event, _settings.IsLeft, dropsLate: true);
        new JoinSender<TKey, TRight>(flow, output, Parts, StoredType.Right, isDated: true)
            .SendEvents(Input<TRight>(1), (Func<TRight, TKey>)Parts.Functions[1], JoinRole.Other, isOuter: false, dropsLate: true);
    }

    public override OperatorState Open(long epoch) => new State(this, _settings, epoch);

    private sealed class State(Node<T> node, IntervalSettings settings, long epoch)
        : JoinState<TLeft, TRight, T>(node, node.Parts.Functions[2], epoch)
    {
        private readonly JoinIndex[] _sides = [new(), new()];

        // By the last time that a match can have, but not before the event's own time: an unmatched event is emitted with that time.
        private readonly PriorityQueue<JoinRow, (long Time, long Id)> _ends = new();

        protected override IEnumerable<JoinRow> Rows => _ends.UnorderedItems.Select(item => item.Element);

        public override bool TryClose(EpochClose close)
        {
            while (_ends.TryPeek(out var row, out var end) && Flow.Run.Rules.JoinHasPassed(close.Watermark, end.Time))
            {
                _ends.Dequeue();
                _sides[(int)row.Role].Remove(row);
                Store.Drop(row);
                if (row is { IsMatched: false, Role: JoinRole.Event } && settings.IsLeft)
                {
                    Resume(row, end.Time);
                    Emit(row, null, end.Time);
                }
                else if (!row.IsMatched)
                {
                    Flow.Outcomes.Filter();
                }
            }

            return true;
        }

        protected override void Take(JoinRow row)
        {
            var (from, to) = IntervalOf(row);
            foreach (var match in _sides[1 - (int)row.Role].Between(row.Key, from, to))
            {
                if (!match.IsMatched && Flow.Run.Rules.StoresMatches)
                    Store.Changed(match);

                row.IsMatched = match.IsMatched = true;
                var (left, right) = row.Role == JoinRole.Event ? (row, match) : (match, row);
                Emit(left, right, Math.Max(left.Time, right.Time));
            }

            if (row is { IsMatched: false, Role: JoinRole.Event } && settings.IsLeft)
                row.Stamp = Flow.Stamper?.Suspend(Math.Max(row.Time, to));

            Store.Keep(row);
            Index(row);
        }

        protected override void Index(JoinRow row)
        {
            _sides[(int)row.Role].Add(row);
            _ends.Enqueue(row, (Math.Max(row.Time, IntervalOf(row).To), row.Id));
        }

        protected override object Describe(TLeft left, TRight? right) => new { Left = left, Right = right };

        /// <summary>The times of the other input that an event matches.</summary>
        private (long From, long To) IntervalOf(JoinRow row) => row.Role == JoinRole.Event
            ? (row.Time + settings.From, row.Time + settings.To)
            : (row.Time - settings.To, row.Time - settings.From);
    }
}
