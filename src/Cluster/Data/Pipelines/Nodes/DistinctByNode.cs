using System.Buffers.Binary;

namespace Cluster.Data.Pipelines;

/// <summary>
/// <see cref="Dataset{T}.DistinctBy"/>. A pair holds the key, the item's position, the item and the key's length, so the first item of a
/// key arrives first.
/// </summary>
internal sealed class DistinctByNode<T, TKey>(NodeParts parts) : GatheringNode<T>(parts)
{
    public override Type KeyType => typeof(TKey);

    public override void Feed(Flow flow, MapOutput output) =>
        flow.Connect(Input<T>(), new Offering(flow, output, Compared<TKey>(flow), (Func<T, TKey>)Parts.Functions[0]));

    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => new Choosing(flow, next);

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

    private sealed class Choosing(Flow flow, Receiver<T> next) : PairReceiver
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
            flow.Begin(key[..length]);
            _row.Load(key[(length + Flow.LengthOfPosition(key[length..]))..]);
            next.Take(_rows.Read(_row));
        }

        public override void Complete() => next.Complete();
    }
}
