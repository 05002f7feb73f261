namespace Cluster.Data.Pipelines;

/// <summary><see cref="Dataset{T}.CountAsync"/>: one item, the number of those of the input.</summary>
internal sealed class CountNode<T>(NodeParts parts) : GatheringNode<long>(parts)
{
    public override bool IsWhole => true;

    public override void Feed(Flow flow, MapOutput output) => flow.Connect(Input<T>(), new Counting(output));

    public override Draining Drain(Flow flow, Receiver<long> next) => new Totalling(flow, next);

    private sealed class Counting : Feeding<T>
    {
        public Counting(MapOutput output)
            : base(output) => Key.Write((byte)0);

        public override void Take(T item) => Emit();
    }

    private sealed class Totalling(Flow flow, Receiver<long> next) : Draining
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

/// <summary><see cref="Dataset{T}.CountByKey"/>: each different item with how often it occurs.</summary>
internal sealed class CountByKeyNode<T>(NodeParts parts) : GatheringNode<KeyValuePair<T, long>>(parts)
{
    public override void Feed(Flow flow, MapOutput output) => flow.Connect(Input<T>(), Keying.For<T>(flow, output));

    public override Draining Drain(Flow flow, Receiver<KeyValuePair<T, long>> next) => new Counted(flow, next);

    private sealed class Counted(Flow flow, Receiver<KeyValuePair<T, long>> next) : Draining
    {
        private readonly Codec<T> _keys = flow.Keys.GetWhole<T>();
        private readonly RowReader _key = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            // A stream may have taken all items of a key back.
            if (value != 0)
            {
                flow.Begin(key);
                _key.Load(key);
                next.Take(new KeyValuePair<T, long>(_keys.Read(_key), value));
            }
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary><see cref="Dataset{T}.Distinct"/>.</summary>
internal sealed class DistinctNode<T>(NodeParts parts) : GatheringNode<T>(parts)
{
    public override void Feed(Flow flow, MapOutput output) => flow.Connect(Input<T>(), Keying.For<T>(flow, output));

    public override Draining Drain(Flow flow, Receiver<T> next) => new Single(flow, next);

    private sealed class Single(Flow flow, Receiver<T> next) : Draining
    {
        private readonly Codec<T> _keys = flow.Keys.GetWhole<T>();
        private readonly RowReader _key = new();

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            flow.Begin(key);
            _key.Load(key);
            next.Take(_keys.Read(_key));
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Makes each item a key.</summary>
internal static class Keying
{
    public static Receiver<T> For<T>(Flow flow, MapOutput output) =>
        typeof(T) == typeof(string) ? (Receiver<T>)(object)new OfText(flow, output) : new OfItems<T>(flow, output);

    private class OfItems<T>(Flow flow, MapOutput output) : Feeding<T>(output)
    {
        private readonly Codec<T> _keys = flow.Keys.GetWhole<T>();

        public sealed override void Take(T item)
        {
            Key.Length = 0;
            _keys.Write(Key, item);
            Emit();
        }
    }

    /// <summary>A text that is a whole key is its UTF-8.</summary>
    private sealed class OfText(Flow flow, MapOutput output) : OfItems<string>(flow, output), IUtf8Receiver
    {
        public void Take(ReadOnlySpan<byte> text) => Output.Emit(text, 1);
    }
}
