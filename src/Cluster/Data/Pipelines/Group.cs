using System.Diagnostics.CodeAnalysis;
using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>
/// Exposes aggregates over the items that share a key. Aggregates are computed where the items are read, so a group can be any size.
/// Request every aggregate unconditionally: <c>g.Count() &gt; 1 ? g.Sum(...) : 0</c> fails, but works if you first assign the sum to a
/// variable. A selector that depends on another aggregate fails too, as in <c>g.Sum(x =&gt; x.Price - mean)</c>.
/// </summary>
public class Group<TKey, T>
{
    private readonly IAggregates<T> _aggregates;

    internal Group(TKey key, IAggregates<T> aggregates)
    {
        Key = key;
        _aggregates = aggregates;
    }

    private protected Group(Group<TKey, T> other)
        : this(other.Key, other._aggregates)
    {
    }

    /// <summary>Gets the key that the items share.</summary>
    public TKey Key { get; }

    /// <summary>Returns the number of items.</summary>
    public long Count() => _aggregates.Count(null);

    /// <summary>Returns the number of items that satisfy a predicate.</summary>
    public long Count(Func<T, bool> predicate) => _aggregates.Count(predicate);

    /// <summary>
    /// Returns the number of distinct values, which are compared as keys are. Null counts as a value, as in LINQ. The distinct values of
    /// one group must fit in a silo's memory.
    /// </summary>
    public long CountDistinct<TValue>(Func<T, TValue> selector) =>
        _aggregates.CountDistinct(selector ?? throw new ArgumentNullException(nameof(selector)));

    /// <summary>
    /// Folds the items with a function, in the order of the dataset. The items of one group must fit in a silo's memory. Streams do not
    /// support it.
    /// </summary>
    public T Aggregate(Func<T, T, T> func) => _aggregates.Items().Aggregate(func);

    /// <summary>Folds the items, beginning with a seed. See <see cref="Aggregate(Func{T, T, T})"/>.</summary>
    public TAccumulate Aggregate<TAccumulate>(TAccumulate seed, Func<TAccumulate, T, TAccumulate> func) =>
        _aggregates.Items().Aggregate(seed, func);

    /// <summary>Computes the sum of integers. The job fails if the sum overflows 64 bits.</summary>
    public long Sum(Func<T, long> selector) => _aggregates.Sum(selector);

    /// <summary>
    /// Computes the sum of floating-point numbers. The result is the value nearest to the exact sum, so it is the same in every run.
    /// </summary>
    public double Sum(Func<T, double> selector) => _aggregates.Sum(selector);

    /// <summary>Computes the sum of decimals.</summary>
    public decimal Sum(Func<T, decimal> selector) => _aggregates.Sum(selector);

    /// <summary>Computes the sum of integers, ignoring nulls. As in LINQ, it is 0 if all are null.</summary>
    public long? Sum(Func<T, long?> selector) => _aggregates.Sum(item => selector(item) ?? 0, selector);

    /// <summary>Computes the sum of floating-point numbers, ignoring nulls. As in LINQ, it is 0 if all are null.</summary>
    public double? Sum(Func<T, double?> selector) => _aggregates.Sum(item => selector(item) ?? 0, selector);

    /// <summary>Computes the sum of decimals, ignoring nulls. As in LINQ, it is 0 if all are null.</summary>
    public decimal? Sum(Func<T, decimal?> selector) => _aggregates.Sum(item => selector(item) ?? 0, selector);

    /// <summary>Computes the mean of integers.</summary>
    public double Average(Func<T, long> selector) => (double)_aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>Computes the mean of floating-point numbers.</summary>
    public double Average(Func<T, double> selector) => _aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>Computes the mean of decimals.</summary>
    public decimal Average(Func<T, decimal> selector) => _aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>Computes the mean of integers, ignoring nulls. It is null if all are null.</summary>
    public double? Average(Func<T, long?> selector) => (double?)Sum(selector) / CountOrNull(selector);

    /// <summary>Computes the mean of floating-point numbers, ignoring nulls. It is null if all are null.</summary>
    public double? Average(Func<T, double?> selector) => Sum(selector) / CountOrNull(selector);

    /// <summary>Computes the mean of decimals, ignoring nulls. It is null if all are null.</summary>
    public decimal? Average(Func<T, decimal?> selector) => Sum(selector) / CountOrNull(selector);

    /// <summary>
    /// Returns the minimum value, ignoring nulls. Strings are compared by character code. For numbers and dates, a silo keeps one value per
    /// group; for other types, it keeps every distinct value.
    /// </summary>
    public TValue Min<TValue>(Func<T, TValue> selector) => _aggregates.Extreme(selector, AggregateKind.Least);

    /// <summary>Returns the maximum value. See <see cref="Min{TValue}"/>.</summary>
    public TValue Max<TValue>(Func<T, TValue> selector) => _aggregates.Extreme(selector, AggregateKind.Greatest);

    /// <summary>Returns the first item, in the order of the dataset. Streams do not support it.</summary>
    public T First() => _aggregates.Pick<int>(null, PickKind.First);

    /// <summary>Returns the last item, in the order of the dataset. Streams do not support it.</summary>
    public T Last() => _aggregates.Pick<int>(null, PickKind.Last);

    /// <summary>
    /// Returns the first item with the minimum key. Null keys are ignored unless all are null, and strings are compared by character code.
    /// Streams do not support it.
    /// </summary>
    public T MinBy<TValue>(Func<T, TValue> keySelector) =>
        _aggregates.Pick(keySelector ?? throw new ArgumentNullException(nameof(keySelector)), PickKind.MinBy);

    /// <summary>Returns the first item with the maximum key. See <see cref="MinBy{TValue}"/>.</summary>
    public T MaxBy<TValue>(Func<T, TValue> keySelector) =>
        _aggregates.Pick(keySelector ?? throw new ArgumentNullException(nameof(keySelector)), PickKind.MaxBy);

    /// <summary>Throws, because a group is no sequence: <c>string.Join(",", g)</c> compiles, but cannot list the items.</summary>
    /// <exception cref="NotSupportedException">Always.</exception>
    [SuppressMessage("Design", "CA1065", Justification = "The name of the type would silently become the result.")]
    public override string ToString() => throw new NotSupportedException(
        "A group is not a sequence, and has no text. Use g.Key, or join its items with g.Aggregate(\"\", (text, item) => text + item).");

    private long? CountOrNull<TValue>(Func<T, TValue?> selector)
        where TValue : struct => _aggregates.Count(item => selector(item).HasValue, selector) is > 0 and var count ? count : null;
}
