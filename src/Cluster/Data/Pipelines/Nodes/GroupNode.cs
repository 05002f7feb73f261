using System.Buffers.Binary;

namespace Cluster.Data.Pipelines;

/// <summary>
/// <see cref="GroupedDataset{TKey, T}.Select"/>. The user's function first runs on each item as a single-item group, which reveals its
/// aggregates and the item's contribution to them. It then runs on each whole group with the folded aggregates. A pair's key consists of
/// the group key, the aggregate key, the group key's length and the aggregate kind.
/// </summary>
internal sealed class GroupNode<TKey, T, TResult>(NodeParts parts) : GatheringNode<TResult>(parts)
{
    /// <summary>The user's original function, if the node's function wraps it.</summary>
    public Delegate? Written { get; init; }

    public override bool Sums => false;

    public override Type KeyType => typeof(TKey);

    public override bool IsScattered => FollowsSort;

    public override void Feed(Flow flow, MapOutput output)
    {
        // Lets the dry run refuse items that cannot be sent.
        if (flow.IsOrdered && GroupCalls.Picks(Parts.Functions[1]))
            flow.Rows.Get<T>();

        flow.Connect(
            Input<T>(),
            new Grouping(
                flow, output, Hashes(flow), Compared<TKey>(flow), Parts.IgnoresKinds ? WithKinds(flow) : null,
                (Func<T, TKey>)Parts.Functions[0], (Func<Group<TKey, T>, TResult>)Parts.Functions[1], FollowsSort ? new(output) : null));
    }

    public override long Fold(ReadOnlySpan<byte> key, long left, long right) => (AggregateKind)key[^1] switch
    {
        AggregateKind.Least => Math.Min(left, right),
        AggregateKind.Greatest => Math.Max(left, right),
        _ => checked(left + right),
    };

    public override int PlaceLength(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[^ItemAggregates<T>.TailBytes..]);

    public override PairReceiver Drain(Flow flow, Receiver<TResult> next) =>
        new Grouped(flow, Hashes(flow), WithKinds(flow), (Func<Group<TKey, T>, TResult>)Parts.Functions[1], next);

    private Codec<TKey> WithKinds(Flow flow) => flow.Keys.Get<TKey>(Parts.LayoutOf(StoredType.Key));

    private CallHashes Hashes(Flow flow) => new(Written ?? Parts.Functions[1], flow);

    private sealed class Grouping(
        Flow flow, MapOutput output, CallHashes hashes, Codec<TKey> keys, Codec<TKey>? withKinds, Func<T, TKey> keySelector,
        Func<Group<TKey, T>, TResult> resultSelector, LeastPairs? firstPositions)
        : PairEmitter<T>(output)
    {
        private readonly ItemAggregates<T> _aggregates = new(flow, output, hashes);

        public override void Take(T item)
        {
            var key = keySelector(item);
            _aggregates.Key.Length = 0;
            keys.Write(_aggregates.Key, key);
            if (withKinds is not null)
                EmitKinds(withKinds, key, _aggregates.Key.Written);

            if (firstPositions is not null)
                OfferPosition(firstPositions, _aggregates.Key.Written);

            _aggregates.Begin(item);
            var mayDiffer = !TrySelect(key) || hashes.AreNeeded;
            if (mayDiffer && _aggregates.TryBeginAgain())
                TrySelect(key);

            _aggregates.End(listsCalls: mayDiffer);
        }

        public override void Complete()
        {
            _aggregates.Flush();
            firstPositions?.Flush();
        }

        private void OfferPosition(LeastPairs first, ReadOnlySpan<byte> group)
        {
            Key.Length = 0;
            Key.Write(group);
            flow.WritePosition(Key);
            Key.WriteWord((uint)group.Length, sizeof(int));
            Key.Write((byte)AggregateKind.Position);
            first.Add(Key.Written, group.Length);
        }

        private void EmitKinds(Codec<TKey> codec, TKey key, ReadOnlySpan<byte> compared)
        {
            Key.Length = 0;
            Key.Write(compared);
            codec.Write(Key, key);
            if (!Key.Written.EndsWith(compared))
            {
                Key.WriteWord((uint)compared.Length, sizeof(int));
                Key.Write((byte)AggregateKind.Key);
                Emit();
            }
        }

        private bool TrySelect(TKey key)
        {
            try
            {
                resultSelector(new Group<TKey, T>(key, _aggregates));
                return true;
            }
            catch (Exception) when (!_aggregates.HasFailed)
            {
                // The function may fail for a single item but succeed for the whole group, as when it divides by Count() - 1.
                return false;
            }
        }
    }

    private sealed class Grouped(
        Flow flow, CallHashes hashes, Codec<TKey> keys, Func<Group<TKey, T>, TResult> resultSelector, Receiver<TResult> next)
        : PairReceiver
    {
        private readonly FoldedAggregates<T> _aggregates = new(flow, hashes);
        private readonly RowReader _reader = new();
        private readonly RowWriter _current = new();
        private TKey _key = default!;
        private byte[]? _position;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(key[^ItemAggregates<T>.TailBytes..]);
            if (_current.Length == 0 || !key[..length].SequenceEqual(_current.Written))
            {
                EndGroup();
                _reader.Load(key[..length]);
                _key = keys.Read(_reader);
                _current.Write(key[..length]);
            }

            if ((AggregateKind)key[^1] == AggregateKind.Key)
            {
                // A stream may have retracted all items with these kinds.
                _reader.Load(key[length..]);
                _key = value == 0 ? _key : keys.Read(_reader);
                return;
            }

            var aggregate = key[length..^ItemAggregates<T>.TailBytes];
            if ((AggregateKind)key[^1] == AggregateKind.Position)
                _position ??= aggregate.ToArray();
            else
                _aggregates.Add(aggregate, value, (AggregateKind)key[^1]);
        }

        public override void Complete()
        {
            EndGroup();
            next.Complete();
        }

        private void EndGroup()
        {
            if (_current.Length > 0 && _aggregates.Begin() && TrySelect(out var result))
            {
                flow.Begin(_position is null ? _current.Written : _position);
                next.Take(result);
            }

            _aggregates.Clear();
            (_current.Length, _position) = (0, null);
        }

        private bool TrySelect(out TResult result)
        {
            try
            {
                result = resultSelector(new Group<TKey, T>(_key, _aggregates));
                _aggregates.ThrowIfRefused();
                return true;
            }
            catch (Exception e) when (flow.HandlesErrors)
            {
                flow.Fail(_key, e);
                result = default!;
                return false;
            }
        }
    }
}
