using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>How the values of an aggregate are folded: the last byte of a pair's key.</summary>
internal enum AggregateKind : byte
{
    Sum,
    Least,
    Greatest,
}

/// <summary>Answers a group's questions for aggregates, in the order that they are asked in.</summary>
internal interface IAggregates<T>
{
    long Count(Func<T, bool>? predicate);

    long Sum(Func<T, long> selector);

    double Sum(Func<T, double> selector);

    decimal Sum(Func<T, decimal> selector);

    TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind);
}

/// <summary>
/// The aggregates of a single item, which it puts out as pairs. Sums of fractions are put out in digits of 32 bits, whose sums are whole
/// numbers: so the result is exact, and the same in whatever order the silos add.
/// </summary>
internal sealed class ItemAggregates<T>(CodecSet keys, MapOutput output) : IAggregates<T>
{
    /// <summary>What a pair's key ends with: the length of the group's key, and the kind.</summary>
    public const int TailBytes = sizeof(int) + 1;

    /// <summary>Stands for the aggregate in the pair that counts the items of a group whose pairs are taken back.</summary>
    public const byte Members = 254;

    private const int MostCalls = 250;
    private const byte NoCalls = 255;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly RowWriter _word = new();
    private readonly RowReader _reader = new();
    private T _item = default!;
    private int _keyLength;
    private int _calls;

    /// <summary>Holds the group's key when an item begins.</summary>
    public RowWriter Key { get; } = new();

    /// <summary>True when one of the user's selectors threw, or a pair could not be put out: the item cannot be passed over then.</summary>
    public bool HasFailed { get; private set; }

    public void Begin(T item)
    {
        _item = item;
        _keyLength = Key.Length;
        _calls = 0;
    }

    /// <summary>A group exists even when nothing but its key is asked for.</summary>
    public void End()
    {
        if (_calls == 0 || output.TakesBack)
        {
            Key.Length = _keyLength;
            Key.Write(output.TakesBack ? Members : NoCalls);
            Emit(output.TakesBack ? 1 : 0, AggregateKind.Sum);
        }
    }

    public long Count(Func<T, bool>? predicate)
    {
        var value = predicate is null || Call(predicate) ? 1 : 0;
        Ask(predicate);
        Emit(value, AggregateKind.Sum);
        return value;
    }

    public long Sum(Func<T, long> selector)
    {
        var value = Call(selector);
        Ask(selector);
        Emit(value, AggregateKind.Sum);
        return value;
    }

    public double Sum(Func<T, double> selector)
    {
        var value = Call(selector);
        var start = Ask(selector);
        foreach (var (place, digit) in new DoubleDigits(value))
        {
            Key.Length = start;
            Key.Write(place);
            Emit(digit, AggregateKind.Sum);
        }

        return value;
    }

    public decimal Sum(Func<T, decimal> selector)
    {
        var value = Call(selector);
        var start = Ask(selector);
        var mantissa = Decimals.Mantissa(value);
        var digits = BigInteger.Abs(mantissa);
        for (byte place = 0; place == 0 || !digits.IsZero; place++)
        {
            Key.Length = start;
            Key.Write(value.Scale);
            Key.Write(place);
            Emit(mantissa.Sign * (long)(uint)(digits & uint.MaxValue), AggregateKind.Sum);
            digits >>= 32;
        }

        return value;
    }

    public TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind)
    {
        var value = Call(selector);
        Ask(selector);
        if (value is null)
        {
            // As in LINQ, null is neither the least nor the greatest unless there is nothing else.
            return value;
        }

        var codec = keys.Get<TValue>();
        if (!codec.IsWord || output.TakesBack)
        {
            // Each different value is a pair of its own; they arrive sorted.
            codec.Write(Key, value);
            Emit(1, AggregateKind.Sum);
            return value;
        }

        _word.Length = 0;
        codec.Write(_word, value);
        _reader.Load(_word.Written);
        Key.Write((byte)_word.Length);
        Emit((long)(_reader.ReadWord(_word.Length) ^ (1UL << 63)), kind);
        return value;
    }

    private TValue Call<TValue>(Func<T, TValue> selector)
    {
        HasFailed = true;
        var value = selector(_item);
        HasFailed = false;
        return value;
    }

    /// <summary>Puts the aggregate's key behind the group's.</summary>
    private int Ask(Delegate? function)
    {
        if (_calls == MostCalls)
        {
            HasFailed = true;
            throw new InvalidOperationException($"The function given to Select asks a group for more than {MostCalls} aggregates.");
        }

        Key.Length = _keyLength;
        Key.Write((byte)_calls);
        Key.WriteWord((uint)NumberOf(_functions, _calls, function), sizeof(int));
        _calls++;
        return Key.Length;
    }

    private void Emit(long value, AggregateKind kind)
    {
        Key.WriteWord((uint)_keyLength, sizeof(int));
        Key.Write((byte)kind);
        HasFailed = true;
        output.Emit(Key.Written, value);
        HasFailed = false;
    }

    /// <summary>
    /// Tells functions apart by a number that other builds give them too, since streams store it. It is remembered, as finding it is slow.
    /// </summary>
    internal static int NumberOf(List<(Delegate? Function, int Number)> known, int call, Delegate? function)
    {
        if (call == known.Count)
        {
            known.Add((null, 0));
        }

        if (!ReferenceEquals(known[call].Function, function))
        {
            known[call] = (function, function is null ? 0 : MethodListing.NumberOf(function.Method));
        }

        return known[call].Number;
    }
}

/// <summary>The aggregates of a whole group, from its folded pairs.</summary>
internal sealed class FoldedAggregates<T>(CodecSet keys) : IAggregates<T>
{
    private const int HeadBytes = 5;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly List<Folded> _pairs = [];
    private readonly RowWriter _bytes = new();
    private readonly RowReader _reader = new();
    private int _calls;

    // Known only where pairs are taken back. Those whose value is zero are then as good as none.
    private long? _members;

    /// <summary>Adds a pair: the aggregate's part of its key, without the tail, and its value.</summary>
    public void Add(ReadOnlySpan<byte> key, long value)
    {
        if (key is [ItemAggregates<T>.Members])
        {
            _members = value;
        }
        else if (key.Length >= HeadBytes)
        {
            _reader.Load(key);
            var call = _reader.ReadByte();
            var number = (int)_reader.ReadWord(sizeof(int));
            _pairs.Add(new Folded(call, number, _bytes.Length, key.Length - HeadBytes, value));
            _bytes.Write(key[HeadBytes..]);
        }
    }

    /// <summary>Begins to answer. False when all items of the group were taken back.</summary>
    public bool Begin()
    {
        _calls = 0;
        return _members != 0;
    }

    public void Clear()
    {
        _pairs.Clear();
        (_bytes.Length, _members) = (0, null);
    }

    public long Count(Func<T, bool>? predicate) => Next(predicate, mayLack: false).FirstOrDefault().Value;

    public long Sum(Func<T, long> selector) => Next(selector, mayLack: false).FirstOrDefault().Value;

    public double Sum(Func<T, double> selector) =>
        DoubleDigits.Sum(Next(selector, mayLack: false).ConvertAll(pair => (BytesOf(pair)[0], pair.Value)));

    public decimal Sum(Func<T, decimal> selector)
    {
        var pairs = Next(selector, mayLack: false);
        var places = pairs.Select(pair => BytesOf(pair)[0]).DefaultIfEmpty().Max();
        var sum = BigInteger.Zero;
        foreach (var pair in pairs)
        {
            sum += ((BigInteger)pair.Value << (32 * BytesOf(pair)[1])) * BigInteger.Pow(10, places - BytesOf(pair)[0]);
        }

        return Decimals.Of(sum, places, keepPlaces: true);
    }

    public TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind)
    {
        var pairs = Next(selector, mayLack: default(TValue) is null);
        if (pairs.Count == 0)
        {
            return default!;
        }

        var codec = keys.Get<TValue>();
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

        return codec.Read(_reader);
    }

    private ReadOnlySpan<byte> BytesOf(Folded pair) => _bytes.Written.Slice(pair.Start, pair.Length);

    private List<Folded> Next(Delegate? function, bool mayLack)
    {
        var number = ItemAggregates<T>.NumberOf(_functions, _calls, function);
        var call = _calls++;
        var pairs = _pairs.FindAll(pair => pair.Call == call && pair.Number == number && (_members is null || pair.Value != 0));
        return pairs.Count > 0 || mayLack || _members is not null
            ? pairs
            : throw new InvalidOperationException(
                "The function given to Select asks a whole group for other aggregates than a group of one item. "
                + "Ask for all aggregates first, and decide by their values then.");
    }

    private readonly record struct Folded(int Call, int Number, int Start, int Length, long Value);
}
