using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>A dataset that is grouped by key. Call <c>Select</c> to compute aggregates for each group.</summary>
public sealed class GroupedDataset<TKey, T>
{
    private readonly ClusterData _data;
    private readonly Node<T> _items;
    private readonly Func<T, TKey> _keySelector;

    internal GroupedDataset(ClusterData data, Node<T> items, Func<T, TKey> keySelector)
    {
        _data = data;
        _items = items;
        _keySelector = keySelector;
    }

    /// <summary>
    /// Projects each group to one item, in key order or, after a sort, in the order of the groups' first items:
    /// <c>g =&gt; new { g.Key, Sales = g.Count(), Revenue = g.Sum(sale =&gt; sale.Price) }</c>. The selector is also called for individual
    /// items, so it should have no side effects.
    /// </summary>
    public Dataset<TResult> Select<TResult>(Func<Group<TKey, T>, TResult> selector)
    {
        ArgumentNullException.ThrowIfNull(selector);
        return new(_data, new GroupNode<TKey, T, TResult>(new NodeParts([_items], [_keySelector, selector])));
    }
}
