using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

public sealed partial class EventStream<T>
{
    /// <summary>Keeps a running count of each distinct event, and removes the counts that had no event for some time.</summary>
    /// <param name="expireAfter">1 second to 100 years. See <see cref="GroupedStream{TKey, T}.ExpireAfter"/>.</param>
    public EventStream<KeyValuePair<T, long>> CountByKey(TimeSpan expireAfter) =>
        new(new CountByKeyNode<T>(new NodeParts([ExpiryNode<T>.Of(Node, expireAfter, nameof(expireAfter))], [])));

    /// <summary>
    /// Keeps the highest rows. Window results are ranked within their window, and emitted once. Running groups and plain events have a
    /// running top, which retracts the rows that leave it and so needs a view or a sink with keys. Ties are broken by the rows' content,
    /// the same way in every run.
    /// </summary>
    /// <param name="count">How many rows to keep: 1 to 10,000.</param>
    /// <param name="by">Returns the value to rank by, highest first. A tuple ranks by several values. Null ranks last.</param>
    public EventStream<T> Top<TValue>(int count, Func<T, TValue> by) => TopNode<TValue, byte, T, T>.Of(Node, count, by, null, null);

    /// <summary>Keeps the highest rows for each key that <paramref name="per"/> returns.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<T> Top<TValue, TKey>(int count, Func<T, TValue> by, Func<T, TKey> per)
    {
        ArgumentNullException.ThrowIfNull(per);
        return TopNode<TValue, TKey, T, T>.Of(Node, count, by, per, null);
    }

    /// <summary>Keeps the highest rows, and projects each with its rank, from 1.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<TResult> Top<TValue, TResult>(int count, Func<T, TValue> by, Func<T, int, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(resultSelector);
        return TopNode<TValue, byte, T, TResult>.Of(Node, count, by, null, resultSelector);
    }

    /// <summary>Keeps the highest rows for each key, and projects each with its rank, from 1.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<TResult> Top<TValue, TKey, TResult>(
        int count, Func<T, TValue> by, Func<T, TKey> per, Func<T, int, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(per);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return TopNode<TValue, TKey, T, TResult>.Of(Node, count, by, per, resultSelector);
    }
}

public sealed partial class WindowedStream<T>
{
    /// <summary>
    /// Returns the highest events of each window when it closes. Ties are broken by the events' content, the same way in every run.
    /// </summary>
    /// <param name="count">How many rows to keep: 1 to 10,000.</param>
    /// <param name="by">Returns the value to rank by, highest first. A tuple ranks by several values. Null ranks last.</param>
    public EventStream<T> Top<TValue>(int count, Func<T, TValue> by) => TopNode<TValue, byte, T, T>.Of(Node, count, by, null, null);

    /// <summary>Keeps each window's highest events for each key that <paramref name="per"/> returns.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<T> Top<TValue, TKey>(int count, Func<T, TValue> by, Func<T, TKey> per)
    {
        ArgumentNullException.ThrowIfNull(per);
        return TopNode<TValue, TKey, T, T>.Of(Node, count, by, per, null);
    }

    /// <summary>Keeps each window's highest events, and projects each with its rank, from 1, and its window's start.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<TResult> Top<TValue, TResult>(int count, Func<T, TValue> by, Func<T, int, DateTime, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(resultSelector);
        return TopNode<TValue, byte, T, TResult>.Of(Node, count, by, null, resultSelector);
    }

    /// <summary>Keeps each window's highest events for each key, and projects each with its rank, from 1, and its window's start.</summary>
    /// <remarks>See <see cref="Top{TValue}(int, Func{T, TValue})"/>.</remarks>
    public EventStream<TResult> Top<TValue, TKey, TResult>(
        int count, Func<T, TValue> by, Func<T, TKey> per, Func<T, int, DateTime, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(per);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return TopNode<TValue, TKey, T, TResult>.Of(Node, count, by, per, resultSelector);
    }
}

public sealed partial class GroupedStream<TKey, T>
{
    /// <summary>
    /// Removes a group that had no event for some time, and retracts its row. The key's next event starts a new group. The time is event
    /// time after <c>WithTime</c>, and otherwise the silo's clock. A new build can add, change or remove the expiry and keep the groups.
    /// </summary>
    /// <param name="time">1 second to 100 years. A group may stay up to 1/16 longer.</param>
    /// <exception cref="InvalidOperationException">The rows to group are window results or running groups.</exception>
    public GroupedStream<TKey, T> ExpireAfter(TimeSpan time) => new(ExpiryNode<T>.Of(_events, time, nameof(time)), _keySelector);
}
