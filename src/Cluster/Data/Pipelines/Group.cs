using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>
/// Exposes aggregates over the items that share a key. Aggregates are computed where the items are read, so a group can be any size.
/// Request every aggregate unconditionally: <c>g.Count() &gt; 1 ? g.Sum(...) : 0</c> fails, but works if you first assign the sum to a
/// variable.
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

    /// <summary>Computes the sum of integers. The job fails if the sum overflows 64 bits.</summary>
    public long Sum(Func<T, long> selector) => _aggregates.Sum(selector);

    /// <summary>
    /// Computes the sum of floating-point numbers. The result is the value nearest to the exact sum, so it is the same in every run.
    /// </summary>
    public double Sum(Func<T, double> selector) => _aggregates.Sum(selector);

    /// <summary>Computes the sum of decimals.</summary>
    public decimal Sum(Func<T, decimal> selector) => _aggregates.Sum(selector);

    /// <summary>Computes the mean of integers.</summary>
    public double Average(Func<T, long> selector) => (double)_aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>Computes the mean of floating-point numbers.</summary>
    public double Average(Func<T, double> selector) => _aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>Computes the mean of decimals.</summary>
    public decimal Average(Func<T, decimal> selector) => _aggregates.Sum(selector) / _aggregates.Count(null);

    /// <summary>
    /// Returns the minimum value, ignoring nulls. Strings are compared by character code. For numbers and dates, a silo keeps one value per
    /// group; for other types, it keeps every distinct value.
    /// </summary>
    public TValue Min<TValue>(Func<T, TValue> selector) => _aggregates.Extreme(selector, AggregateKind.Least);

    /// <summary>Returns the maximum value. See <see cref="Min{TValue}"/>.</summary>
    public TValue Max<TValue>(Func<T, TValue> selector) => _aggregates.Extreme(selector, AggregateKind.Greatest);
}
