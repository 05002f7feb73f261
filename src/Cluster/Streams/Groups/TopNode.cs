using System.Buffers.Binary;
using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>The arguments of <c>Top</c>, and what it ranks.</summary>
internal sealed record TopSettings(int Count, bool HasPartitions, RowKind Rows);

/// <summary>Keeps the highest rows of each partition.</summary>
internal interface ITopNode
{
    TopSettings Settings { get; }

    /// <summary>The settings that a new build must preserve to keep the state, besides the row type and the windows.</summary>
    IEnumerable<object?> Form { get; }

    /// <summary>The stored types besides the row.</summary>
    IEnumerable<StoredType> Types { get; }
}

/// <summary>
/// <c>Top</c>. A pair's key is the partition, the inverted value to rank by, the row, and where the last two begin. Its value counts equal
/// rows. The functions give the value, and optionally the partition and the result.
/// </summary>
internal sealed class TopNode<TValue, TKey, T, TResult>(NodeParts parts) : GatheringNode<TResult>(parts), ITopNode
{
    private const int MaxRows = 10_000;

    public TopSettings Settings { get; } = JsonSerializer.Deserialize<TopSettings>(parts.Settings!)!;

    // A new build recomputes a top of changing rows.
    public IEnumerable<object?> Form => Settings.Rows == RowKind.Changes
        ? []
        : [Parts.Settings, typeof((TValue, TKey)), .. KeySelectors.Select(StreamPieces.TextOf)];

    public IEnumerable<StoredType> Types => Settings.Rows == RowKind.Changes
        ? []
        : [new(StoredType.Ranked, typeof(TValue)), new(StoredType.Key, typeof(TKey)) { FollowsEquals = true }];

    public override IEnumerable<Type> SortedTypes => [typeof(TValue)];

    private IEnumerable<Delegate> KeySelectors => Parts.Functions.Take(Settings.HasPartitions ? 2 : 1);

    public static EventStream<TResult> Of(Node<T> rows, int count, Func<T, TValue> by, Func<T, TKey>? per, Delegate? resultSelector)
    {
        ArgumentNullException.ThrowIfNull(by);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxRows);
        var kind = ChangingResults.KindsOf(rows) switch
        {
            _ when rows is IWindowNode { Settings.IsLate: false } => RowKind.Windows,
            [RowKind.Sessions] => throw new InvalidOperationException(
                "Each session is a window of its own, so Top would rank each result alone. Call TumblingWindow before Top."),
            [var only] => only,
            _ => throw new InvalidOperationException(
                "Top cannot rank a mix of events, window results and running groups. Give each of them its own Top."),
        };
        Delegate?[] functions = [by, per, resultSelector];
        var settings = JsonSerializer.Serialize(new TopSettings(count, per is not null, kind));
        return new(new TopNode<TValue, TKey, T, TResult>(new NodeParts([rows], [.. functions.OfType<Delegate>()], settings)));
    }

    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^(2 * sizeof(int))..]);

    public override void Feed(Flow flow, MapOutput output) => flow.Connect(
        Input<T>(),
        new Entering(
            flow, Parts, output, (Func<T, TValue>)Parts.Functions[0], Settings.HasPartitions ? (Func<T, TKey>)Parts.Functions[1] : null));

    public override PairReceiver Drain(Flow flow, Receiver<TResult> next) => new Ranked((StreamFlow)flow, this, next);

    private sealed class Entering(Flow flow, NodeParts parts, MapOutput output, Func<T, TValue> by, Func<T, TKey>? per)
        : PairEmitter<T>(output)
    {
        private readonly Codec<TKey> _partitions = CodecSet.ForEquality<TKey>(parts.LayoutOf(StoredType.Key));
        private readonly SortKey<T, TValue> _value = new(CodecSet.ForEquality<TValue>(), by, descending: true);
        private readonly Codec<T> _rows = flow.Rows.Get<T>(parts.LayoutOf(StoredType.Row));

        public override void Take(T item)
        {
            Key.Length = 0;
            _partitions.Write(Key, per is null ? default! : per(item));
            var value = Key.Length;
            _value.Write(Key, item);
            var row = Key.Length;
            _rows.Write(Key, item);
            Key.WriteWord((uint)value, sizeof(int));
            Key.WriteWord((uint)row, sizeof(int));
            Emit();
        }
    }

    private sealed class Ranked(StreamFlow flow, TopNode<TValue, TKey, T, TResult> node, Receiver<TResult> next) : PairReceiver
    {
        private readonly Delegate? _selector = node.Parts.Functions.ElementAtOrDefault(node.KeySelectors.Count());

        // For changing rows, the state emits whole tops. A retracted top may come from a build with a greater count.
        private readonly int _count = node.Settings.Rows == RowKind.Changes ? int.MaxValue : node.Settings.Count;
        private readonly Codec<T> _rows = flow.Rows.Get<T>(node.Parts.LayoutOf(StoredType.Row));
        private readonly RowWriter _partition = new();
        private readonly RowReader _row = new();
        private int _rank;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            var partition = key[..node.PlaceLength(key)];
            if (_rank == 0 || !partition.SequenceEqual(_partition.Written))
            {
                (_rank, _partition.Length) = (0, 0);
                _partition.Write(partition);
                flow.Begin(partition);
            }

            for (; value > 0 && _rank < _count; value--)
            {
                _rank++;
                _row.Load(key[BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..])..]);
                Emit(_rows.Read(_row));
            }
        }

        public override void Complete() => next.Complete();

        private void Emit(T row)
        {
            TResult result;
            try
            {
                result = _selector switch
                {
                    Func<T, int, TResult> ranked => ranked(row, _rank),
                    Func<T, int, DateTime, TResult> windowed => windowed(row, _rank, flow.Windows[0].StartTime),
                    _ => (TResult)(object)row!,
                };
            }
            catch (Exception e) when (flow.HandlesErrors)
            {
                flow.Fail(row, e);
                return;
            }

            next.Take(result);
        }
    }
}
