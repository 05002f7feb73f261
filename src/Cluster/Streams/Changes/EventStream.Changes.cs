using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

public sealed partial class EventStream<T>
{
    /// <summary>
    /// Keeps the join of two sets of changing rows, such as <see cref="LiveRows{T}"/> or running groups. A change on either side retracts
    /// the old pairs and emits the new ones. Null keys never match.
    /// </summary>
    /// <exception cref="InvalidOperationException">One of the streams has events or window results.</exception>
    public EventStream<TResult> Join<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector,
        Func<T, TOther, TResult> resultSelector) =>
        JoinRows(other, keySelector, otherKeySelector, resultSelector, JoinSides.None);

    /// <summary>Keeps the join of two sets of changing rows, and pairs a row with the default value while it has no match.</summary>
    /// <exception cref="InvalidOperationException">One of the streams has events or window results.</exception>
    public EventStream<TResult> LeftJoin<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector,
        Func<T, TOther?, TResult> resultSelector) =>
        JoinRows(other, keySelector, otherKeySelector, resultSelector, JoinSides.Left);

    private EventStream<TResult> JoinRows<TOther, TKey, TResult>(
        EventStream<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther, TResult> resultSelector,
        JoinSides outer)
    {
        ArgumentNullException.ThrowIfNull(other);
        var parts = Parts(keySelector, otherKeySelector, resultSelector) with { Inputs = [Node, other.Node], Settings = $"{outer}" };
        return parts.Inputs.All(input => ChangingResults.KindsOf(input) is [RowKind.Changes])
            ? new(new ChangingJoinNode<T, TOther, TKey, TResult>(parts))
            : throw new InvalidOperationException(
                "This join needs LiveRows or running groups on both sides. Join events within an interval, or with AsTable.");
    }
}
