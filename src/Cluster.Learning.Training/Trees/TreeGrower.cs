using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>When a tree stops growing, and how many features it tries at a node.</summary>
internal readonly record struct TreeLimits(int MaxDepth, int MinSamplesSplit, int MinSamplesLeaf, int Features);

/// <summary>
/// Grows one tree depth-first from the left, so that nodes consume random numbers in the same order as in scikit-learn 1.2.
/// </summary>
internal sealed class TreeGrower
{
    /// <summary>Nodes with less impurity are leaves, as in scikit-learn.</summary>
    public const double Epsilon = 2.220446049250313e-16;

    private readonly TreeRows _table;
    private readonly SplitSearch _search;
    private readonly TreeLimits _limits;
    private readonly FeatureOrder _order;
    private readonly int[] _rows;

    private readonly List<int> _features = [];
    private readonly List<double> _thresholds = [];
    private readonly List<int> _right = [];
    private readonly List<double> _values = [];
    private readonly List<double> _impurities = [];
    private readonly List<double> _weights = [];

    private TreeGrower(TreeRows table, SplitSearch search, TreeLimits limits, uint seed)
    {
        _table = table;
        _search = search;
        _limits = limits;
        _order = new FeatureOrder(table.Columns.Length, limits.Features, seed);
        _rows = [.. Enumerable.Range(0, table.Weights.Length).Where(row => table.Weights[row] > 0)];
    }

    /// <summary>Grows a tree. The seed decides the order in which features are tried.</summary>
    public static DecisionTree Grow(TreeRows table, SplitSearch search, TreeLimits limits, uint seed, CancellationToken cancellation) =>
        new TreeGrower(table, search, limits, seed).Grow(cancellation);

    private DecisionTree Grow(CancellationToken cancellation)
    {
        var depth = 0;
        var open = new Stack<Node>();
        open.Push(new Node(0, _rows.Length, 0, -1, 0, null));
        while (open.TryPop(out var node))
        {
            cancellation.ThrowIfCancellationRequested();
            var rows = _rows.AsSpan(node.From, node.To - node.From);
            var id = _features.Count;
            if (node.RightOf >= 0)
                _right[node.RightOf] = id;
            depth = Math.Max(depth, node.Depth);

            _search.Begin(rows);
            var impurity = node.Impurity ?? _search.Impurity;
            var split = Split.None;
            var left = 0;
            Children children = default;
            var isLarge = rows.Length >= _limits.MinSamplesSplit && rows.Length >= 2 * (long)_limits.MinSamplesLeaf;
            if (isLarge && node.Depth < _limits.MaxDepth && impurity > Epsilon)
            {
                split = Best(rows, node.Constants);
                if (split.Feature >= 0)
                {
                    left = _search.Partition(rows, _table.Columns[split.Feature].Ranks, split.LeftRank);
                    children = _search.Divide(rows, left);
                    var isLost = children.LeftWeight <= 0 || children.LeftWeight >= _search.Weight;
                    if (isLost || Improvement(impurity, children, id == 0 ? _search.Weight : _weights[0]) + Epsilon < 0)
                        split = Split.None;
                }
            }

            _features.Add(split.Feature);
            _thresholds.Add(split.Threshold);
            _right.Add(-1);
            _impurities.Add(impurity);
            _weights.Add(_search.Weight);
            CollectionsMarshal.SetCount(_values, _values.Count + _search.Outputs);
            _search.Value(CollectionsMarshal.AsSpan(_values)[^_search.Outputs..]);

            if (split.Feature < 0)
                continue;
            open.Push(new Node(node.From + left, node.To, node.Depth + 1, id, _order.Constants, children.RightImpurity));
            open.Push(new Node(node.From, node.From + left, node.Depth + 1, -1, _order.Constants, children.LeftImpurity));
        }
        return new DecisionTree([.. _features], [.. _thresholds], [.. _right], [.. _values], [.. _impurities], [.. _weights], depth);
    }

    // Scikit-learn refuses a split whose children look worse than their parent, though only rounding can make them so.
    private double Improvement(double impurity, Children children, double allWeight)
    {
        double weight = _search.Weight, left = children.LeftWeight, right = weight - left;
        return weight / allWeight * (impurity - right / weight * children.RightImpurity - left / weight * children.LeftImpurity);
    }

    private Split Best(Span<int> rows, int constants)
    {
        var best = Split.None;
        _order.Begin(constants);
        while (_order.TryNext(out var feature))
        {
            if (_search.Try(feature, _table.Columns[feature], rows, ref best))
                _order.WasTried();
            else
                _order.WasConstant();
        }
        _order.End();
        return best;
    }

    /// <param name="From">The first of the node's rows.</param>
    /// <param name="To">The exclusive end of the node's rows.</param>
    /// <param name="Depth">How many comparisons lead to it.</param>
    /// <param name="RightOf">Its parent if it is a right child, otherwise -1.</param>
    /// <param name="Constants">How many features were constant in its parent.</param>
    /// <param name="Impurity">Its impurity; null for the root.</param>
    private readonly record struct Node(int From, int To, int Depth, int RightOf, int Constants, double? Impurity);
}
