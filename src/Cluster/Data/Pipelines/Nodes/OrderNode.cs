using System.Buffers.Binary;
using System.Text.Json;

namespace Cluster.Data.Pipelines;

/// <summary>How a dataset is sorted.</summary>
/// <param name="Descending">Greatest first.</param>
/// <param name="Limit">How many of the first items are wanted, or null for all.</param>
internal sealed record OrderSettings(bool Descending, int? Limit)
{
    /// <summary>For each key after the first, whether it is descending.</summary>
    public IReadOnlyList<bool> Then { get; init; } = [];

    public string Write() => JsonSerializer.Serialize(this);
}

/// <summary>
/// <see cref="Dataset{T}.OrderBy"/>. A pair's key holds the sort key, the item's position and the item. With a limit, each task emits at
/// most that many items.
/// </summary>
internal class OrderNode<T, TKey>(NodeParts parts) : GatheringNode<T>(parts)
{
    private readonly OrderSettings _settings = JsonSerializer.Deserialize<OrderSettings>(parts.Settings!)!;

    /// <summary>With a limit, each task emits its top items, and one task selects the top items overall.</summary>
    public override bool IsWhole => _settings.Limit is not null;

    /// <summary>Excludes the item, because a retried task may compute a different one that must reach the same partition.</summary>
    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);

    public override bool IsSorted => true;

    public override Type KeyType => typeof(TKey);

    public override IEnumerable<Type> SortedTypes => Parts.Functions.Select(selector => selector.Method.ReturnType);

    protected virtual Func<T, TKey> Selector => (Func<T, TKey>)Parts.Functions[0];

    public override Node<T> First(int count) =>
        (Node<T>)Activator.CreateInstance(
            GetType(), Parts with { Settings = (_settings with { Limit = Math.Min(count, _settings.Limit ?? count) }).Write() })!;

    public override Node<T> ThenBy(Delegate keySelector, bool descending) => _settings.Limit is null
        ? new OrderNode<T, TKey>(new NodeParts(
            Parts.Inputs, [.. Parts.Functions, keySelector], (_settings with { Then = [.. _settings.Then, descending] }).Write()))
        : base.ThenBy(keySelector, descending);

    public override void Feed(Flow flow, MapOutput output)
    {
        var further = Parts.Functions.Skip(1).Zip(_settings.Then, (selector, descending) => SortKey<T>.Of(flow, selector, descending));
        SortKey<T>[] keys = [new SortKey<T, TKey>(Compared<TKey>(flow), Selector, _settings.Descending), .. further];
        flow.Connect(Input<T>(), new Sorting(flow, output, keys, _settings));
    }

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => new Sorted(flow, next, _settings.Limit ?? long.MaxValue);

    private sealed class Sorting(Flow flow, MapOutput output, SortKey<T>[] keys, OrderSettings settings) : PairEmitter<T>(output)
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly FirstPairs? _first = settings.Limit is { } limit ? new(output, limit) : null;

        public override void Take(T item)
        {
            Key.Length = 0;
            foreach (var key in keys)
                key.Write(Key, item);

            flow.WritePosition(Key);
            if (_first is not null && _first.Excludes(Key.Written))
                return;

            var length = Key.Length;
            _rows.Write(Key, item);
            Key.WriteWord((uint)length, sizeof(int));
            if (_first is null)
                Emit();
            else
                _first.Add(Key.Written);
        }

        public override void Complete() => _first?.Flush();
    }

    private sealed class Sorted(Flow flow, Receiver<T> next, long limit) : PairReceiver
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowReader _row = new();
        private long _taken;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            if (_taken++ < limit)
            {
                var place = BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]);
                flow.Begin(key[..place]);
                _row.Load(key[place..]);
                next.Take(_rows.Read(_row));
            }
        }

        public override void Complete() => next.Complete();
    }
}

/// <summary>Sorts keys by descending count. Ties stay in key order.</summary>
internal sealed class CountOrderNode<TKey>(NodeParts parts) : OrderNode<KeyValuePair<TKey, long>, long>(parts)
{
    protected override Func<KeyValuePair<TKey, long>, long> Selector => pair => pair.Value;
}

/// <summary>Writes one key of a sort as bytes that compare in the wanted order.</summary>
internal abstract class SortKey<T>
{
    public static SortKey<T> Of(Flow flow, Delegate selector, bool descending)
    {
        var key = selector.GetType().GetGenericArguments()[1];
        var type = typeof(SortKey<,>).MakeGenericType(typeof(T), key);
        return (SortKey<T>)Activator.CreateInstance(type, flow.KeysWithoutKinds.Get(key), selector, descending)!;
    }

    public abstract void Write(RowWriter to, T item);
}

/// <inheritdoc cref="SortKey{T}"/>
internal sealed class SortKey<T, TKey>(Codec<TKey> codec, Func<T, TKey> selector, bool descending) : SortKey<T>
{
    public override void Write(RowWriter to, T item)
    {
        var start = to.Length;
        codec.Write(to, selector(item));
        if (descending)
            to.Invert(start);
    }
}
