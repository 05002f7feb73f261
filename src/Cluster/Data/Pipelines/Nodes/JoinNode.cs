using System.Buffers.Binary;

namespace Cluster.Data.Pipelines;

/// <summary>
/// <see cref="Dataset{T}.Join"/>. A pair's key holds the join key, the side, the item's position and the item. A join key's left items
/// therefore arrive first, and are buffered while its right items are processed.
/// </summary>
internal class JoinNode<TLeft, TRight, TKey, T>(NodeParts parts) : GatheringNode<T>(parts)
{
    public override Type KeyType => typeof(TKey);

    public override bool IsScattered => FollowsSort;

    /// <summary>Whether an item of the right side that has no match is paired with the default value.</summary>
    protected virtual bool IsOuter => false;

    protected virtual Func<TLeft, TRight, T> Selector => (Func<TLeft, TRight, T>)Parts.Functions[2];

    public override void Feed(Flow flow, MapOutput output)
    {
        var keys = Compared<TKey>(flow);
        var (left, right) = ((Func<TLeft, TKey>)Parts.Functions[0], (Func<TRight, TKey>)Parts.Functions[1]);
        flow.Connect(Input<TLeft>(0), new Side<TLeft>(flow, Parts, output, keys, left, 0, keepsNull: false));
        flow.Connect(Input<TRight>(1), new Side<TRight>(flow, Parts, output, keys, right, 1, keepsNull: IsOuter));
    }

    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);

    public override PairReceiver Drain(Flow flow, Receiver<T> next) =>
        new Matching(flow, Parts, Selector, IsOuter, FollowsSort ? new(flow, IsOuter) : null, next);

    private sealed class Side<TItem>(
        Flow flow, NodeParts parts, MapOutput output, Codec<TKey> keys, Func<TItem, TKey> selector, byte side, bool keepsNull)
        : PairEmitter<TItem>(output)
    {
        private readonly Codec<TItem> _rows = flow.Rows.Get<TItem>(parts.LayoutOf(side == 0 ? StoredType.Left : StoredType.Right));

        public override void Take(TItem item)
        {
            // As in LINQ, null matches nothing.
            var key = selector(item);
            if (key is null && !keepsNull)
                return;

            Key.Length = 0;
            keys.Write(Key, key);
            var length = Key.Length;
            Key.Write(side);
            flow.WriteArrival(Key);
            _rows.Write(Key, item);
            Key.WriteWord((uint)length, sizeof(int));
            Emit();
        }
    }

    private sealed class Matching(
        Flow flow, NodeParts parts, Func<TLeft, TRight, T> selector, bool isOuter, JoinOrder? order, Receiver<T> next) : PairReceiver
    {
        /// <summary>About what an item takes as an object, beyond twice its encoded bytes.</summary>
        private const int ItemOverhead = 16;

        private const int MaxShownKey = 100;
        private readonly Codec<TLeft> _lefts = flow.Rows.Get<TLeft>(parts.LayoutOf(StoredType.Left));
        private readonly Codec<TRight> _rights = flow.Rows.Get<TRight>(parts.LayoutOf(StoredType.Right));
        private readonly List<TLeft> _left = [];
        private readonly RowReader _row = new();
        private readonly RowWriter _key = new();
        private long _heldBytes;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);
            if (!key[..length].SequenceEqual(_key.Written))
            {
                _left.Clear();
                _heldBytes = 0;
                order?.Clear();
                _key.Length = 0;
                _key.Write(key[..length]);
                flow.Begin(key[..length]);
            }

            var isLeft = key[length] == 0;
            if (!isLeft && _left.Count == 0)
            {
                if (!isOuter)
                    return;

                _left.Add(default!);
            }

            var item = key[(length + 1)..];
            var position = Flow.LengthOfPosition(item);
            order?.Add(isLeft, item[..position]);
            _row.Load(item[position..]);
            if (isLeft)
            {
                if ((_heldBytes += (2L * item.Length) + (ItemOverhead * value)) > flow.MaxHeldBytes)
                    throw TooLarge();

                // In a stream, equal items can share a position. They fold into one pair whose value is their count.
                _left.AddRange(Enumerable.Repeat(_lefts.Read(_row), (int)value));
                return;
            }

            var right = _rights.Read(_row);
            foreach (var left in Enumerable.Repeat(_left, (int)value).SelectMany(lefts => lefts))
            {
                order?.BeginMatch();
                T result;
                try
                {
                    result = selector(left, right);
                }
                catch (Exception e) when (flow.HandlesErrors)
                {
                    flow.Fail((left, right), e);
                    continue;
                }

                next.Take(result);
            }
        }

        public override void Complete() => next.Complete();

        private MemoryExceededException TooLarge()
        {
            _row.Load(_key.Written);
            var key = $"{flow.Keys.Get<TKey>(parts.LayoutOf(StoredType.Key)).Read(_row)}";
            return new(
                $"A join holds the items of its {(isOuter ? "second" : "first")} input for each key, and the key "
                + $"'{(key.Length > MaxShownKey ? $"{key[..MaxShownKey]}..." : key)}' has more than {_left.Count:N0} items and "
                + $"{flow.MaxHeldBytes >> 20:N0} MiB. {(isOuter ? "Select fewer fields before the join" : "Swap the two sides")}, "
                + "filter that key out, or give each silo more memory.");
        }
    }
}

/// <summary>Gives the results of a join the order of LINQ: by the position of the outer item, and then by that of the inner one.</summary>
internal sealed class JoinOrder(Flow flow, bool isRightOuter)
{
    private readonly List<byte[]> _lefts = [];
    private byte[] _right = [];
    private int _match;

    /// <summary>Call it for each new key.</summary>
    public void Clear() => _lefts.Clear();

    public void Add(bool isLeft, ReadOnlySpan<byte> position)
    {
        if (isLeft)
            _lefts.Add(position.ToArray());
        else if (isRightOuter)
            flow.Begin(position);
        else
            (_right, _match) = (position.ToArray(), 0);
    }

    /// <summary>Call it before each match of the last right item. The matches of an outer item come in order by themselves.</summary>
    public void BeginMatch()
    {
        if (!isRightOuter)
            flow.Begin([.. _lefts[_match++], .. _right]);
    }
}

/// <summary>
/// <see cref="Dataset{T}.LeftJoin"/>: a join with its sides swapped. The matches of a key wait in memory, and the outer items pass in their
/// order, however many of them have a null key.
/// </summary>
internal sealed class LeftJoinNode<TInner, TOuter, TKey, T>(NodeParts parts) : JoinNode<TInner, TOuter, TKey, T>(parts)
{
    private readonly Func<TOuter, TInner, T> _selector = (Func<TOuter, TInner, T>)parts.Functions[2];

    protected override bool IsOuter => true;

    protected override Func<TInner, TOuter, T> Selector => (inner, outer) => _selector(outer, inner);
}
