using System.Globalization;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Passes items to the next stage unchanged and in order. With a limit in its settings, it implements <see cref="Dataset{T}.Take"/>: each
/// task emits only its first items, and one task selects the first overall.
/// </summary>
internal sealed class CarryNode<T>(NodeParts parts) : GatheringNode<T>(parts)
{
    public override bool IsWhole => Parts.Settings is not null;

    private long Limit => Parts.Settings is { } limit ? long.Parse(limit, CultureInfo.InvariantCulture) : long.MaxValue;

    /// <summary>Excludes the item, because a retried task may compute a different one that must reach the same partition.</summary>
    public override int PlaceLength(ReadOnlySpan<byte> key) => Flow.LengthOfPosition(key);

    public override void Feed(Flow flow, MapOutput output) => flow.Connect(
        Input<T>(), IsWhole && Input<T>().IsScattered ? new Choosing(flow, new(output, (int)Limit)) : new Carrying(flow, output, Limit));

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => new Arriving(flow, Limit, next);

    private sealed class Carrying(Flow flow, MapOutput output, long limit) : PairEmitter<T>(output)
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly Dictionary<byte, long> _taken = [];

        public override void Take(T item)
        {
            // Items arrive in order only within one origin. Two datasets that read the same file are interleaved.
            if (limit < long.MaxValue)
            {
                var taken = _taken.GetValueOrDefault(flow.Origin);
                if (taken == limit)
                    return;

                _taken[flow.Origin] = taken + 1;
            }

            Key.Length = 0;
            flow.WritePosition(Key);
            _rows.Write(Key, item);
            Emit();
        }
    }

    /// <summary>Finds the first of items that come in any order.</summary>
    private sealed class Choosing(Flow flow, FirstPairs first) : Receiver<T>
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowWriter _key = new();

        public override void Take(T item)
        {
            _key.Length = 0;
            flow.WritePosition(_key);
            if (!first.Excludes(_key.Written))
            {
                _rows.Write(_key, item);
                first.Add(_key.Written);
            }
        }

        public override void Complete() => first.Flush();
    }

    private sealed class Arriving(Flow flow, long limit, Receiver<T> next) : PairReceiver
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowReader _row = new();
        private long _taken;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            if (_taken++ < limit)
            {
                var position = Flow.LengthOfPosition(key);
                flow.Begin(key[..position]);
                _row.Load(key[position..]);
                next.Take(_rows.Read(_row));
            }
        }

        public override void Complete() => next.Complete();
    }
}
