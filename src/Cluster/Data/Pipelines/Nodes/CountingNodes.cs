namespace Cluster.Data.Pipelines;

/// <summary><see cref="Dataset{T}.CountAsync"/>: produces the number of input items.</summary>
internal sealed class CountNode<T>(NodeParts parts) : GatheringNode<long>(parts)
{
    public override bool IsWhole => true;

    public override void Feed(Flow flow, MapOutput output) => flow.Connect(Input<T>(), new Counting(output));

    public override PairReceiver Drain(Flow flow, Receiver<long> next) => new Totalling(flow, next);

    private sealed class Counting : PairEmitter<T>
    {
        public Counting(MapOutput output)
            : base(output) => Key.Write((byte)0);

        public override void Take(T item) => Emit();
    }

    private sealed class Totalling(Flow flow, Receiver<long> next) : PairReceiver
    {
        private long _count;

        public override void Take(ReadOnlySpan<byte> key, long value) => _count = value;

        public override void Complete()
        {
            flow.Begin([]);
            next.Take(_count);
            next.Complete();
        }
    }
}

/// <summary><see cref="Dataset{T}.CountByKey"/>: produces each distinct item with its count.</summary>
internal sealed class CountByKeyNode<T>(NodeParts parts) : ItemKeyNode<T, KeyValuePair<T, long>>(parts)
{
    public override PairReceiver Drain(Flow flow, Receiver<KeyValuePair<T, long>> next) => Merged(new Counted(flow, Keys(flow), next));

    private sealed class Counted(Flow flow, Codec<T> keys, Receiver<KeyValuePair<T, long>> next) : PairReceiver
    {
        private readonly RowReader _key = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            // A stream may have retracted all items of a key.
            if (value != 0)
            {
                flow.Begin(key);
                _key.Load(key);
                next.Take(new KeyValuePair<T, long>(keys.Read(_key), value));
            }
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="Dataset{T}.Distinct"/>.</summary>
internal sealed class DistinctNode<T>(NodeParts parts) : ItemKeyNode<T, T>(parts)
{
    public override PairReceiver Drain(Flow flow, Receiver<T> next) => Merged(DrainEach(flow, next));

    /// <summary>Converts each pair to an item, without merging those that differ only in the kinds of their times.</summary>
    public PairReceiver DrainEach(Flow flow, Receiver<T> next) => new Single(flow, Keys(flow), next);

    private sealed class Single(Flow flow, Codec<T> keys, Receiver<T> next) : PairReceiver
    {
        private readonly RowReader _key = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            flow.Begin(key);
            _key.Load(key);
            next.Take(keys.Read(_key));
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Makes each item a key.</summary>
internal abstract class ItemKeyNode<T, TResult>(NodeParts parts) : GatheringNode<TResult>(parts)
{
    public override bool IsSorted => false;

    public override Type KeyType => typeof(T);

    public override void Feed(Flow flow, MapOutput output) =>
        flow.Connect(Input<T>(), typeof(T) == typeof(string) ? new OfText(Keys(flow), output) : new OfItems(Keys(flow), output));

    public override int PlaceLength(ReadOnlySpan<byte> key) => Parts.IgnoresKinds ? key.Length / 2 : key.Length;

    protected Codec<T> Keys(Flow flow) => Parts.IgnoresKinds
        ? new TimeKeys.Halves<T>(flow, Parts.LayoutOf(StoredType.Key))
        : flow.Keys.GetWhole<T>(Parts.LayoutOf(StoredType.Key));

    private class OfItems(Codec<T> keys, MapOutput output) : PairEmitter<T>(output)
    {
        public sealed override void Take(T item)
        {
            Key.Length = 0;
            keys.Write(Key, item);
            Emit();
        }
    }

    /// <summary>Emits UTF-8 directly, since that is the encoding of a string key.</summary>
    private sealed class OfText(Codec<T> keys, MapOutput output) : OfItems(keys, output), IUtf8Receiver
    {
        public void Take(ReadOnlySpan<byte> text) => Output.Emit(text, 1);
    }
}
