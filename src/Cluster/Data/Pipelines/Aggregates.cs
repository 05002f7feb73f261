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

    /// <summary>No aggregate: the group's key once more, with the kinds of its times.</summary>
    Key,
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
internal sealed class ItemAggregates<T>(Flow flow, MapOutput output, CallHashes hashes) : IAggregates<T>
{
    /// <summary>What a pair's key ends with: the length of the group's key, and the kind.</summary>
    public const int TailBytes = sizeof(int) + 1;

    /// <summary>Stands for the aggregate in the pair that counts the items of a group whose pairs are taken back.</summary>
    public const byte Members = 254;

    /// <summary>Stands for the aggregate in a pair that lists the <see cref="CallHashes"/> of an item, after their version.</summary>
    public const byte CallList = 253;

    private const int MostCalls = 250;
    private const byte NoCalls = 255;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly ulong[] _asked = new ulong[MostCalls];
    private readonly LeastPairs _picks = new(output);
    private readonly RowWriter _word = new();
    private readonly RowReader _reader = new();
    private T _item = default!;
    private int _keyLength;
    private int _calls;
    private bool _sawZero;

    // In a second run, the number of calls that the first has put out. Otherwise 0.
    private int _done;

    /// <summary>Holds the group's key when an item begins.</summary>
    public RowWriter Key { get; } = new();

    /// <summary>True when one of the user's selectors threw, or a pair could not be put out: the item cannot be passed over then.</summary>
    public bool HasFailed { get; private set; }

    private bool IsRepeated => _done > 0 && _calls <= _done;

    public void Begin(T item)
    {
        _item = item;
        _keyLength = Key.Length;
        (_calls, _done, _sawZero, HasFailed) = (0, 0, false, false);
        hashes.Begin();
    }

    /// <summary>
    /// Begins a second run, which answers 1 for 0, if a zero may have kept the item from further aggregates. This gets the item past the
    /// guard in <c>weight == 0 ? 0 : g.Sum(...) / weight</c>.
    /// </summary>
    public bool TryBeginAgain()
    {
        if (!_sawZero || _calls >= hashes.WrittenCalls)
        {
            return false;
        }

        (_done, _calls) = (_calls, 0);
        return true;
    }

    /// <summary>A group exists even when nothing but its key is asked for.</summary>
    /// <param name="listsCalls">Lets the whole group notice when it asks for an aggregate that lacks this item.</param>
    public void End(bool listsCalls)
    {
        (_calls, _done) = (Math.Max(_calls, _done), 0);
        if (listsCalls)
        {
            Key.Length = _keyLength;
            Key.Write(CallList);
            Key.WriteWord(hashes.Version, sizeof(ulong));
            foreach (var hash in _asked.AsSpan(0, _calls))
            {
                Key.WriteWord(hash, sizeof(ulong));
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
        Ask(nameof(Count), original ?? predicate);
        Emit(value, AggregateKind.Sum);
        return Answer(value);
    }

    public long Sum(Func<T, long> selector, Delegate? original)
    {
        var value = Call(selector);
        Ask(nameof(Int64), original ?? selector);
        Emit(value, AggregateKind.Sum);
        return Answer(value);
    }

    public double Sum(Func<T, double> selector, Delegate? original)
    {
        var value = Call(selector);
        var start = Ask(nameof(Double), original ?? selector);
        foreach (var (place, digit) in new DoubleDigits(value))
        {
            Key.Length = start;
            Key.Write(place);
            Emit(digit, AggregateKind.Sum);
        }

        return Answer(value);
    }

    public decimal Sum(Func<T, decimal> selector, Delegate? original)
    {
        var value = Call(selector);
        var start = Ask(nameof(Decimal), original ?? selector);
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

        return Answer(value);
    }

    public TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind)
    {
        var value = Call(selector);
        Ask(kind == AggregateKind.Least ? "Min" : "Max", selector);
        if (value is null)
        {
            // As in LINQ, null is neither the least nor the greatest unless there is nothing else.
            return value;
        }

        var codec = flow.Keys.Get<TValue>();
        if (!codec.IsWord || output.TakesBack)
        {
            // Each different value is a pair of its own; they arrive sorted.
            HasFailed = true;
            codec.Write(Key, value);
            HasFailed = false;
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
        var value = selector is null ? default! : Call(selector);
        HasFailed = true;
        var start = flow.IsOrdered ? Ask(nameof(Pick), selector, kind) : throw GroupCalls.Unordered(kind.ToString());
        if (selector is not null)
        {
            // As in LINQ, null wins only if there is nothing else, and the first of equal values wins.
            Key.Write((byte)(value is null ? 1 : 0));
            flow.KeysWithoutKinds.Get<TValue>().Write(Key, value);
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
        if (!IsRepeated)
        {
            _picks.Add(Key.Written, start);
        }

        HasFailed = false;
        return _item;
    }

    /// <summary>Call it after the last item.</summary>
    public void Flush() => _picks.Flush();

    private TNumber Answer<TNumber>(TNumber value)
        where TNumber : INumberBase<TNumber>
    {
        _sawZero |= TNumber.IsZero(value);
        return _done > 0 && TNumber.IsZero(value) ? TNumber.One : value;
    }

    private TValue Call<TValue>(Func<T, TValue> selector)
    {
        // A second run may reach a selector that the whole group never does.
        HasFailed = _done == 0;
        var value = selector(_item);
        HasFailed = false;
        return value;
    }

    /// <summary>Puts the aggregate's key behind the group's.</summary>
    private int Ask(string aggregate, Delegate? function, PickKind pick = default)
    {
        // The selector has run, so the hash also shows whether it keeps state between items, as x => seen.Add(x) does.
        var hash = hashes.AreNeeded ? hashes.Of(aggregate, function) + (ulong)pick : 0;
        if (_calls == MostCalls)
        {
            HasFailed = _done == 0;
            throw new InvalidOperationException($"The function given to Select asks a group for more than {MostCalls} aggregates.");
        }

        Key.Length = _keyLength;
        Key.Write((byte)_calls);
        Key.WriteWord((uint)(NumberOf(_functions, _calls, function) ^ (int)pick), sizeof(int));
        if (++_calls > _done)
        {
            _asked[_calls - 1] = hash;
        }

        return Key.Length;
    }

    private void WriteTail(AggregateKind kind)
    {
        Key.WriteWord((uint)_keyLength, sizeof(int));
        Key.Write((byte)kind);
    }

    private void Emit(long value, AggregateKind kind)
    {
        if (IsRepeated)
        {
            return;
        }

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
