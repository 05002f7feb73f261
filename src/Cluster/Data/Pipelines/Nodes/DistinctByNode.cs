using System.Buffers.Binary;

namespace Cluster.Data.Pipelines;

/// <summary>
/// <see cref="Dataset{T}.DistinctBy"/>. A pair holds the key, the item's position, the item and the key's length, so the first item of a
/// key arrives first. Without a function, it is <see cref="Dataset{T}.Distinct"/> after a sort, and each item is its own key.
/// </summary>
internal sealed class DistinctByNode<T, TKey>(NodeParts parts) : GatheringNode<T>(parts)
{
    public override Type KeyType => typeof(TKey);

    public override bool IsScattered => FollowsSort;

    private Func<T, TKey> Selector => (Func<T, TKey>)(Parts.Functions is [var selector] ? selector : (T item) => item);

    public override void Feed(Flow flow, MapOutput output) =>
        flow.Connect(Input<T>(), new Offering(flow, output, Compared<TKey>(flow), Selector));

    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => new Choosing(flow, FollowsSort, next);

    private sealed class Offering(Flow flow, MapOutput output, Codec<TKey> keys, Func<T, TKey> selector) : PairEmitter<T>(output)
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly LeastPairs _first = new(output);

        public override void Take(T item)
        {
            Key.Length = 0;
            keys.Write(Key, selector(item));
            var length = Key.Length;
            flow.WritePosition(Key);
            _rows.Write(Key, item);
            Key.WriteWord((uint)length, sizeof(int));
            _first.Add(Key.Written, length);
        }

        public override void Complete() => _first.Flush();
    }

    private sealed class Choosing(Flow flow, bool keepsOrder, Receiver<T> next) : PairReceiver
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowReader _row = new();
        private RowWriter? _key;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);
            if (_key is not null && key[..length].SequenceEqual(_key.Written))
                return;

            (_key ??= new RowWriter()).Length = 0;
            _key.Write(key[..length]);
            var item = length + Flow.LengthOfPosition(key[length..]);
            flow.Begin(keepsOrder ? key[length..item] : key[..length]);
            _row.Load(key[item..]);
            next.Take(_rows.Read(_row));
        }

        public override void Complete() => next.Complete();
    }
}
