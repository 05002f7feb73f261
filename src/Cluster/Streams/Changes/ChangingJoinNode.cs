using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A join of two sets of changing rows. Its functions are the key selectors and the result selector.</summary>
internal sealed class ChangingJoinNode<TLeft, TRight, TKey, T>(NodeParts parts) : ChangingRowsNode<T>(parts)
{
    private readonly JoinSides _outer = Enum.Parse<JoinSides>(parts.Settings!);

    public override string Title =>
        $"{(_outer == JoinSides.Left ? "Left" : "")}Join of the rows of {TypeNames.Of(typeof(TLeft))} and {TypeNames.Of(typeof(TRight))}";

    // A new build receives all rows again, so its selectors may differ.
    public override IEnumerable<object?> Form => [Parts.Settings, FormOf(typeof(TLeft)), FormOf(typeof(TRight))];

    public override bool TakesChanges(int input) => true;

    public override void Feed(StreamFlow flow, EventOutput output)
    {
        var (keys, bytes) = (CodecSet.ForEquality<TKey>(), new RowWriter());
        Connect<TLeft>(0);
        Connect<TRight>(1);

        void Connect<TRow>(int side)
        {
            var (rows, keyOf) = (flow.Rows.Get<TRow>(), (Func<TRow, TKey>)Parts.Functions[side]);
            flow.Connect(Input<TRow>(side), new ActionReceiver<TRow>(row =>
            {
                if (output.Sign == 0)
                    return;

                var key = keyOf(row);
                if (key is null && (side == 1 || _outer == JoinSides.None))
                    return;

                bytes.Length = 0;
                keys.Write(bytes, key);
                var written = bytes.Written.ToArray();
                bytes.Length = 0;
                rows.Write(bytes, row);
                new CountedRow(written, bytes.Written.ToArray(), output.Sign).Write(output.To(KeyGroups.Of(written)), side);
            }));
        }
    }

    public override PairReceiver Drain(Flow flow, Receiver<T> next)
    {
        var (lefts, rights, selector) = (flow.Rows.Get<TLeft>(), flow.Rows.Get<TRight>(), (Func<TLeft, TRight?, T>)Parts.Functions[2]);
        return new Copies(next, pair =>
        {
            var (left, right) = (lefts.Read(pair), pair.IsAtEnd ? default : rights.Read(pair));
            T result;
            try
            {
                result = selector(left, right);
            }
            catch (Exception e) when (flow.HandlesErrors)
            {
                flow.Fail(KeyValuePair.Create(left, right), e);
                return;
            }

            next.Take(result);
        });
    }

    public override OperatorState Open(long epoch) => new State(_outer, epoch);

    private sealed class State : ChangingRowsState
    {
        private readonly JoinSides _outer;
        private readonly ChangingSide[] _sides;

        public State(JoinSides outer, long epoch)
            : base(epoch) => (_outer, _sides) = (outer, [new(Store.NewTable(), new()), new(Store.NewTable(), new())]);

        protected override IEnumerable<CountedRow> Results =>
            _sides[0].Rows.Keys.SelectMany(key => Pair(new(1, _sides[0].Before(key), _sides[1].Before(key))));

        public override void Add(byte[] block, byte[]? stamps)
        {
            foreach (var (side, row) in CountedRow.ReadAll(block))
                _sides[side].Changes.Add(row);
        }

        protected override RowTable Apply(EpochClose close, bool rebuilds)
        {
            foreach (var side in rebuilds ? _sides : [])
                side.Changes.AddAll(side.Rows.All, -1);

            var changes = new RowTable();
            foreach (var key in _sides[0].Changes.Keys.Union(_sides[1].Changes.Keys, KeyComparer.Instance))
                changes.AddAll(JoinCase.Of(key, _sides[0], _sides[1], _outer).SelectMany(Pair));

            foreach (var side in _sides)
                side.Rows.AddAll(side.Changes.Take());

            return changes;
        }

        private IEnumerable<CountedRow> Pair(JoinCase rows) =>
            from left in rows.Left
            from right in _outer == JoinSides.Left ? rows.Right.DefaultIfEmpty(new([], [], 1)) : rows.Right
            select new CountedRow(left.Key, [.. left.Row, .. right.Row], rows.Sign * left.Count * right.Count);
    }
}
