using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>How the values of an aggregate are folded: the last byte of a pair's key.</summary>
internal enum AggregateKind : byte
{
    Sum,
    Least,
    Greatest,

    /// <summary>The key holds a rank and an item. Only the aggregate's least key matters.</summary>
    Pick,
}

/// <summary>The methods of a group that return one of its items.</summary>
internal enum PickKind
{
    First = 1,
    Last,
    MinBy,
    MaxBy,
}

/// <summary>Answers a group's questions for aggregates, in the order that they are asked in.</summary>
/// <remarks>Where a selector wraps a function of the user's, <c>original</c> is that function. It identifies the aggregate.</remarks>
internal interface IAggregates<T>
{
    long Count(Func<T, bool>? predicate, Delegate? original = null);

    long Sum(Func<T, long> selector, Delegate? original = null);

    double Sum(Func<T, double> selector, Delegate? original = null);

    decimal Sum(Func<T, decimal> selector, Delegate? original = null);

    TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind);

    T Pick<TValue>(Func<T, TValue>? selector, PickKind kind);
}

/// <summary>
/// The aggregates of a single item, which it puts out as pairs. Sums of fractions are put out in digits of 32 bits, whose sums are whole
/// numbers: so the result is exact, and the same in whatever order the silos add.
/// </summary>
internal sealed class ItemAggregates<T>(Flow flow, MapOutput output) : IAggregates<T>
{
    /// <summary>What a pair's key ends with: the length of the group's key, and the kind.</summary>
    public const int TailBytes = sizeof(int) + 1;

    /// <summary>Stands for the aggregate in the pair that counts the items of a group whose pairs are taken back.</summary>
    public const byte Members = 254;

    /// <summary>Stands for the aggregate in a pair that lists all aggregates that an item has contributed to.</summary>
    public const byte CallList = 253;

    private const int MostCalls = 250;
    private const byte NoCalls = 255;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly int[] _asked = new int[MostCalls];
    private readonly LeastPairs _picks = new(output);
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
    /// <param name="listsCalls">Lets the whole group notice when it asks for an aggregate that lacks this item.</param>
    public void End(bool listsCalls)
    {
        if (listsCalls)
        {
            Key.Length = _keyLength;
            Key.Write(CallList);
            foreach (var number in _asked.AsSpan(0, _calls))
            {
                Key.WriteWord((uint)number, sizeof(int));
            }

            Emit(1, AggregateKind.Sum);
        }

        if (_calls == 0 || output.TakesBack)
        {
            Key.Length = _keyLength;
            Key.Write(output.TakesBack ? Members : NoCalls);
            Emit(output.TakesBack ? 1 : 0, AggregateKind.Sum);
        }
    }

    public long Count(Func<T, bool>? predicate, Delegate? original)
    {
        var value = predicate is null || Call(predicate) ? 1 : 0;
        Ask(original ?? predicate);
        Emit(value, AggregateKind.Sum);
        return value;
    }

    public long Sum(Func<T, long> selector, Delegate? original)
    {
        var value = Call(selector);
        Ask(original ?? selector);
        Emit(value, AggregateKind.Sum);
        return value;
    }

    public double Sum(Func<T, double> selector, Delegate? original)
    {
        var value = Call(selector);
        var start = Ask(original ?? selector);
        foreach (var (place, digit) in new DoubleDigits(value))
        {
            Key.Length = start;
            Key.Write(place);
            Emit(digit, AggregateKind.Sum);
        }

        return value;
    }

    public decimal Sum(Func<T, decimal> selector, Delegate? original)
    {
        var value = Call(selector);
        var start = Ask(original ?? selector);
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

        var codec = flow.Keys.Get<TValue>();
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

    public T Pick<TValue>(Func<T, TValue>? selector, PickKind kind)
    {
        HasFailed = true;
        var start = flow.IsOrdered ? Ask(selector, kind) : throw GroupCalls.Unordered(kind.ToString());
        if (selector is not null)
        {
            // As in LINQ, null wins only if there is nothing else, and the first of equal values wins.
            var value = selector(_item);
            Key.Write((byte)(value is null ? 1 : 0));
            flow.Keys.Get<TValue>().Write(Key, value);
            if (kind == PickKind.MaxBy)
            {
                Key.Invert(start + 1);
            }
        }

        flow.WritePosition(Key);
        if (kind == PickKind.Last)
        {
            Key.Invert(start);
        }

        var rankLength = Key.Length - start;
        flow.Rows.Get<T>().Write(Key, _item);
        Key.WriteWord((uint)rankLength, sizeof(int));
        WriteTail(AggregateKind.Pick);
        _picks.Add(Key.Written, start);
        HasFailed = false;
        return _item;
    }

    /// <summary>Call it after the last item.</summary>
    public void Flush() => _picks.Flush();

    private TValue Call<TValue>(Func<T, TValue> selector)
    {
        HasFailed = true;
        var value = selector(_item);
        HasFailed = false;
        return value;
    }

    /// <summary>Puts the aggregate's key behind the group's.</summary>
    private int Ask(Delegate? function, PickKind pick = default)
    {
        if (_calls == MostCalls)
        {
            HasFailed = true;
            throw new InvalidOperationException($"The function given to Select asks a group for more than {MostCalls} aggregates.");
        }

        Key.Length = _keyLength;
        Key.Write((byte)_calls);
        _asked[_calls] = NumberOf(_functions, _calls, function) ^ (int)pick;
        Key.WriteWord((uint)_asked[_calls++], sizeof(int));
        return Key.Length;
    }

    private void WriteTail(AggregateKind kind)
    {
        Key.WriteWord((uint)_keyLength, sizeof(int));
        Key.Write((byte)kind);
    }

    private void Emit(long value, AggregateKind kind)
    {
        WriteTail(kind);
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
