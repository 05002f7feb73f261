using System.Buffers.Binary;
using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>The aggregates of a whole group, from its folded pairs.</summary>
internal sealed class FoldedAggregates<T>(Flow flow, CallHashes hashes) : IAggregates<T>
{
    private const int HeadBytes = 5;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly List<Folded> _pairs = [];
    private readonly RowWriter _bytes = new();
    private readonly RowReader _reader = new();
    private int _calls;
    private bool _isRefused;

    // The common prefix of the call hashes that the items listed. Null if no item listed any.
    private byte[]? _agreed;

    // The item count, known only if pairs can be retracted. Pairs with the value zero are then treated as absent.
    private long? _members;

    /// <summary>Adds a pair: the aggregate's part of its key, without the tail, and its value.</summary>
    public void Add(ReadOnlySpan<byte> key, long value, AggregateKind kind)
    {
        if (key is [ItemAggregates<T>.Members])
        {
            _members = value;
        }
        else if (key is [ItemAggregates<T>.CallList, .. var calls])
        {
            if (value > 0 && BinaryPrimitives.TryReadUInt64BigEndian(calls, out var version) && version == hashes.Version)
            {
                calls = calls[sizeof(ulong)..];
                _agreed = (_agreed is null ? calls : calls[..calls.CommonPrefixLength(_agreed)]).ToArray();
            }
        }
        else if (key.Length >= HeadBytes)
        {
            _reader.Load(key);
            var call = _reader.ReadByte();
            var number = (int)_reader.ReadWord(sizeof(int));
            if (kind == AggregateKind.Pick && _pairs is [.., var winner] && (winner.Call, winner.Number) == (call, number))
                return;

            _pairs.Add(new Folded(call, number, _bytes.Length, key.Length - HeadBytes, value));
            _bytes.Write(key[HeadBytes..]);
        }
    }

    /// <summary>Starts evaluating the group. Returns false if all its items were retracted.</summary>
    public bool Begin()
    {
        (_calls, _isRefused) = (0, false);
        hashes.Begin();
        return _members != 0;
    }

    /// <summary>Call it after the function too, which may have caught the exception.</summary>
    public void ThrowIfRefused()
    {
        if (_isRefused)
        {
            throw new InvalidOperationException(
                "The function given to Select asks a whole group for other aggregates than a group of one item, or throws for one item "
                + "before it has asked for all. Ask for all aggregates first, and decide by their values then. A selector cannot change "
                + "a variable, or depend on another aggregate or the bounds of a sliding or session window, because it runs before the "
                + "group is complete. Combine such values outside the selectors, or compute them separately and join them.");
        }
    }

    public void Clear()
    {
        _pairs.Clear();
        (_bytes.Length, _members, _agreed) = (0, null, null);
    }

    public long Count(Func<T, bool>? predicate, Delegate? original) =>
        Next(nameof(Count), original ?? predicate, mayLack: false).FirstOrDefault().Value;

    public long Sum(Func<T, long> selector, Delegate? original) =>
        Next(nameof(Int64), original ?? selector, mayLack: false).FirstOrDefault().Value;

    public double Sum(Func<T, double> selector, Delegate? original) =>
        DoubleDigits.Sum(Next(nameof(Double), original ?? selector, mayLack: false).ConvertAll(pair => (BytesOf(pair)[0], pair.Value)));

    public decimal Sum(Func<T, decimal> selector, Delegate? original)
    {
        var pairs = Next(nameof(Decimal), original ?? selector, mayLack: false);
        var places = pairs.Select(pair => BytesOf(pair)[0]).DefaultIfEmpty().Max();
        var sum = BigInteger.Zero;
        foreach (var pair in pairs)
            sum += ((BigInteger)pair.Value << (32 * BytesOf(pair)[1])) * BigInteger.Pow(10, places - BytesOf(pair)[0]);

        return Decimals.Of(sum, places, keepPlaces: true);
    }

    public TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind)
    {
        var pairs = Next(kind == AggregateKind.Least ? "Min" : "Max", selector, mayLack: default(TValue) is null);
        if (pairs.Count == 0)
            return default!;

        var codec = flow.Keys.Get<TValue>();
        var pair = kind == AggregateKind.Least ? pairs[0] : pairs[^1];
        if (codec.IsWord && _members is null)
        {
            var word = new RowWriter();
            word.WriteWord((ulong)pair.Value ^ (1UL << 63), BytesOf(pair)[0]);
            _reader.Load(word.Written);
        }
        else
        {
            _reader.Load(BytesOf(pair));
        }

        var value = codec.Read(_reader);
        if (value is not decimal number || _reader.IsAtEnd)
            return value;

        var scale = _reader.ReadByte();
        return (TValue)(object)Decimals.Of(Decimals.Scaled(number, scale), scale, keepPlaces: true);
    }

    public T Pick<TValue>(Func<T, TValue>? selector, PickKind kind)
    {
        var winner = BytesOf(Next(nameof(Pick), selector, mayLack: false, kind)[0]);
        _reader.Load(winner[BinaryPrimitives.ReadInt32BigEndian(winner[^sizeof(int)..])..]);
        return flow.Rows.Get<T>().Read(_reader);
    }

    public long CountDistinct<TValue>(Func<T, TValue> selector) => Next(nameof(CountDistinct), selector, mayLack: false).Count;

    public IEnumerable<T> Items() => Next(nameof(Items), null, mayLack: false, PickKind.Aggregate).Select(pair =>
    {
        _reader.Load(BytesOf(pair)[Flow.LengthOfPosition(BytesOf(pair))..]);
        return flow.Rows.Get<T>().Read(_reader);
    });

    private ReadOnlySpan<byte> BytesOf(Folded pair) => _bytes.Written.Slice(pair.Start, pair.Length);

    private List<Folded> Next(string aggregate, Delegate? function, bool mayLack, PickKind pick = default)
    {
        var number = ItemAggregates<T>.NumberOf(_functions, _calls, function) ^ (int)pick;
        var call = _calls++;
        var pairs = _pairs.FindAll(pair => pair.Call == call && pair.Number == number && (_members is null || pair.Value != 0));
        var hasAllItems = _agreed is null || (call < _agreed.Length / sizeof(ulong) && (!hashes.AreNeeded
            || BinaryPrimitives.ReadUInt64BigEndian(_agreed.AsSpan(call * sizeof(ulong))) == hashes.Of(aggregate, function) + (ulong)pick));
        var lacksValue = pairs.Count == 0 && !mayLack && _members is null;
        _isRefused |= !hasAllItems || lacksValue;
        ThrowIfRefused();
        return pairs;
    }

    private readonly record struct Folded(int Call, int Number, int Start, int Length, long Value);
}
