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

    /// <summary>Not an aggregate: a copy of the group's key that preserves its <c>DateTimeKind</c> values.</summary>
    Key,

    /// <summary>Not an aggregate: the position of an item. After a sort, the least one is the position of the group.</summary>
    Position,
}

/// <summary>The methods of a group that depend on the order of its items.</summary>
internal enum PickKind
{
    First = 1,
    Last,
    MinBy,
    MaxBy,
    Aggregate,
}

/// <summary>Evaluates a group's aggregates in call order.</summary>
/// <remarks>If a selector wraps a user function, <c>original</c> is that function. It identifies the aggregate.</remarks>
internal interface IAggregates<T>
{
    long Count(Func<T, bool>? predicate, Delegate? original = null);

    long Sum(Func<T, long> selector, Delegate? original = null);

    double Sum(Func<T, double> selector, Delegate? original = null);

    decimal Sum(Func<T, decimal> selector, Delegate? original = null);

    TValue Extreme<TValue>(Func<T, TValue> selector, AggregateKind kind);

    T Pick<TValue>(Func<T, TValue>? selector, PickKind kind);

    long CountDistinct<TValue>(Func<T, TValue> selector);

    /// <summary>All items, in the order of the dataset.</summary>
    IEnumerable<T> Items();
}

/// <summary>
/// Emits a single item's aggregates as pairs. Fractional sums are split into 32-bit digits that are added as integers, so the result is
/// exact and independent of the order of addition.
/// </summary>
internal sealed class ItemAggregates<T>(Flow flow, MapOutput output, CallHashes hashes) : IAggregates<T>
{
    /// <summary>The size of a pair key's suffix: the length of the group's key, and the aggregate kind.</summary>
    public const int TailBytes = sizeof(int) + 1;

    /// <summary>The aggregate index of the pair that counts a group's items, if pairs can be retracted.</summary>
    public const byte Members = 254;

    /// <summary>The aggregate index of a pair that lists an item's <see cref="CallHashes"/>, preceded by their version.</summary>
    public const byte CallList = 253;

    private const int MaxCalls = 250;
    private const byte NoCalls = 255;
    private readonly List<(Delegate? Function, int Number)> _functions = [];
    private readonly ulong[] _asked = new ulong[MaxCalls];
    private readonly LeastPairs _picks = new(output);
    private readonly RowWriter _word = new();
    private readonly RowReader _reader = new();
    private T _item = default!;
    private int _keyLength;
    private int _calls;
    private bool _sawZero;

    // In a second run, the number of calls that the first run emitted. Otherwise 0.
    private int _done;

    /// <summary>Holds the group's key when an item begins.</summary>
    public RowWriter Key { get; } = new();

    /// <summary>Whether a user selector threw or a pair could not be emitted. Such an exception must not be ignored.</summary>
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
    /// Begins a second run, in which aggregates return 1 instead of 0, if a zero may have skipped later aggregates. This gets the item past
    /// the guard in <c>weight == 0 ? 0 : g.Sum(...) / weight</c>.
    /// </summary>
    public bool TryBeginAgain()
    {
        if (!_sawZero || _calls >= hashes.WrittenCalls)
            return false;

        (_done, _calls) = (_calls, 0);
        return true;
    }

    /// <summary>Finishes the item, and ensures that its group exists even if the function uses only the key.</summary>
    /// <param name="listsCalls">Whether to emit the item's calls, so that the group can detect an aggregate that lacks the item.</param>
    public void End(bool listsCalls)
    {
        (_calls, _done) = (Math.Max(_calls, _done), 0);
        if (listsCalls)
        {
            Key.Length = _keyLength;
            Key.Write(CallList);
            Key.WriteWord(hashes.Version, sizeof(ulong));
            foreach (var hash in _asked.AsSpan(0, _calls))
                Key.WriteWord(hash, sizeof(ulong));

            Emit(1, AggregateKind.Sum);
        }

        if (_calls == 0 || output.SupportsRetraction)
        {
            Key.Length = _keyLength;
            Key.Write(output.SupportsRetraction ? Members : NoCalls);
            Emit(output.SupportsRetraction ? 1 : 0, AggregateKind.Sum);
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
            // As in LINQ, Min and Max ignore null unless all values are null.
            return value;
        }

        var codec = flow.Keys.Get<TValue>();
        if (!codec.IsWord || output.SupportsRetraction)
        {
            // Each distinct value is a separate pair, and the shuffle sorts them.
            HasFailed = true;
            codec.Write(Key, value);
            HasFailed = false;

            // A key has no scale. A retraction must not add one, because it has to equal a pair that a stream may have stored without.
            if (value is decimal number && !output.SupportsRetraction)
                Key.Write(number.Scale);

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
                Key.Invert(start + 1);
        }

        flow.WritePosition(Key);
        if (kind == PickKind.Last)
            Key.Invert(start);

        var rankLength = Key.Length - start;
        flow.Rows.Get<T>().Write(Key, _item);
        Key.WriteWord((uint)rankLength, sizeof(int));
        WriteTail(AggregateKind.Pick);
        if (!IsRepeated)
            _picks.Add(Key.Written, start);

        HasFailed = false;
        return _item;
    }

    public long CountDistinct<TValue>(Func<T, TValue> selector)
    {
        var value = Call(selector);
        Ask(nameof(CountDistinct), selector);
        HasFailed = true;
        flow.KeysWithoutKinds.Get<TValue>().Write(Key, value);
        Emit(1, AggregateKind.Sum);
        HasFailed = false;
        return 1;
    }

    public IEnumerable<T> Items()
    {
        HasFailed = true;
        _ = flow.IsOrdered ? Ask(nameof(Items), null, PickKind.Aggregate) : throw GroupCalls.Unordered(nameof(PickKind.Aggregate));
        flow.WritePosition(Key);
        flow.Rows.Get<T>().Write(Key, _item);
        Emit(1, AggregateKind.Sum);
        HasFailed = false;
        return [_item];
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

    /// <summary>Appends the aggregate's key to the group's key.</summary>
    private int Ask(string aggregate, Delegate? function, PickKind pick = default)
    {
        // The selector has run, so the hash also shows whether it keeps state between items, as x => seen.Add(x) does.
        var hash = hashes.AreNeeded ? hashes.Of(aggregate, function) + (ulong)pick : 0;
        if (_calls == MaxCalls)
        {
            HasFailed = _done == 0;
            throw new InvalidOperationException($"The function given to Select asks a group for more than {MaxCalls} aggregates.");
        }

        Key.Length = _keyLength;
        Key.Write((byte)_calls);
        Key.WriteWord((uint)(NumberOf(_functions, _calls, function) ^ (int)pick), sizeof(int));
        if (++_calls > _done)
            _asked[_calls - 1] = hash;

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
            return;

        WriteTail(kind);
        HasFailed = true;
        output.Emit(Key.Written, value);
        HasFailed = false;
    }

    /// <summary>
    /// Identifies a function by a number that is stable across builds, because streams store it. Cached, because computing it is slow.
    /// </summary>
    internal static int NumberOf(List<(Delegate? Function, int Number)> known, int call, Delegate? function)
    {
        if (call == known.Count)
            known.Add((null, 0));

        if (!ReferenceEquals(known[call].Function, function))
            known[call] = (function, function is null ? 0 : MethodListing.NumberOf(function.Method));

        return known[call].Number;
    }
}
