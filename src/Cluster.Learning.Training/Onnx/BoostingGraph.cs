using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Converts boosted trees to and from ONNX operators.</summary>
/// <remarks>
/// A split of categories becomes a chain of tests for equality that share the left child. The first test has the number of the split,
/// and the others follow the nodes of the tree. The codes of categories are negated: with positive ones, ONNX Runtime takes seconds to
/// load each tree.
/// </remarks>
internal static class BoostingGraph
{
    /// <summary>A lower bound on the average size of a tree's nodes in a file.</summary>
    public const int MinNodeBytes = 28;

    /// <summary>Adds the trees. The output is each row's predicted value, or its score for each class.</summary>
    public static string Add(OnnxGraph graph, string features, BoostedModel model)
    {
        var nodes = model.Trees.SelectMany(Flatten).ToList();
        var leaves = nodes.FindAll(node => node.Left == 0);
        var scores = model.Loss.Baseline.Length;
        var sums = graph.AddLearned(
            "TreeEnsembleRegressor",
            features,
            1,
            OnnxAttribute.Of("nodes_treeids", nodes.Select(node => (long)node.Tree)),
            OnnxAttribute.Of("nodes_nodeids", nodes.Select(node => (long)node.Number)),
            OnnxAttribute.Of("nodes_featureids", nodes.Select(node => (long)node.Feature)),
            OnnxAttribute.Of("nodes_modes", nodes.Select(node => node.Left == 0 ? "LEAF" : node.IsCategory ? "BRANCH_EQ" : "BRANCH_LEQ")),
            OnnxAttribute.Of("nodes_values_as_tensor", nodes.Count, nodes.Select(node => node.Value)),
            OnnxAttribute.Of("nodes_truenodeids", nodes.Select(node => (long)node.Left)),
            OnnxAttribute.Of("nodes_falsenodeids", nodes.Select(node => (long)node.Right)),
            OnnxAttribute.Of("nodes_missing_value_tracks_true", nodes.Select(node => (long)node.MissingLeft)),
            OnnxAttribute.Of("target_treeids", leaves.Select(leaf => (long)leaf.Tree)),
            OnnxAttribute.Of("target_nodeids", leaves.Select(leaf => (long)leaf.Number)),
            OnnxAttribute.Of("target_ids", leaves.Select(leaf => (long)leaf.Tree % scores)),
            OnnxAttribute.Of("target_weights_as_tensor", leaves.Count, leaves.Select(leaf => leaf.Value)),
            OnnxAttribute.Of("n_targets", scores));
        var all = graph.Add("Add", [graph.Cast(sums, OnnxType.Double), graph.AddConstant(model.Loss.Baseline, scores)]);

        // With two classes, the first one's score is zero.
        return model.Loss.Classes.Length == 2 ? graph.Add("Mul", [all, graph.AddConstant([0.0, 1.0], 2)]) : all;
    }

    /// <summary>Reads the trees of a file.</summary>
    public static BoostedModel Read(OnnxFile file, BoostingLoss loss, Func<int, int?> categoriesOf)
    {
        var (features, left, right) = (Column("featureids"), Column("truenodeids"), Column("falsenodeids"));
        var (missing, values) = (Column("missing_value_tracks_true"), file.AttributeDoubles("nodes_values_as_tensor"));
        var (trees, start) = (new List<BoostedNode[]>(), 0);
        foreach (var (_, count) in Column("treeids").CountBy(tree => tree))
        {
            trees.Add([.. Enumerable.Range(start, 2 * left.AsSpan(start, count).Count(0) - 1).Select(ReadNode)]);
            start += count;
        }
        return new BoostedModel(loss, [.. trees]);

        int[] Column(string name) => [.. file.Attribute("nodes_" + name)];

        BoostedNode ReadNode(int node)
        {
            if (left[node] == 0)
                return new BoostedNode(values[node]);
            var bins = BinSet.Of(missing[node] == 0 ? [] : [FeatureBins.Missing]);
            if (categoriesOf(features[node]) is not { } categories)
                return new BoostedNode(values[node], After(node, left) - start, features[node], bins);
            var first = categories > FeatureBins.Missing ? -(int)values[node] / FeatureBins.PageSize * FeatureBins.PageSize : 0;
            for (var test = node; ; test = After(test, right))
            {
                bins = values[test] > 0 ? bins : bins.With(-(int)values[test] - first);
                if (right[test] == left[node] + 1)
                    return new BoostedNode(double.NaN, After(node, left) - start, features[node], bins) { FirstCode = first };
            }
        }

        // A link backwards could form a cycle.
        int After(int node, int[] links) => start + links[node] is var next && next > node && next < links.Length
            ? next
            : throw new InvalidDataException("Its trees were changed since it was saved.");
    }

    private static List<Node> Flatten(BoostedNode[] tree, int number)
    {
        List<Node> nodes =
        [
            .. tree.Select((node, i) => new Node(
                number, i, node.Feature, node.Value, node.Left, node.IsLeaf ? 0 : node.Left + 1, node.Bins.Bit(FeatureBins.Missing),
                node.IsCategory)),
        ];
        foreach (var split in nodes.FindAll(node => node.IsCategory))
        {
            // If only missing values go left, the test is for a code that no category has.
            var codes = Enumerable.Range(0, FeatureBins.Missing).Where(code => tree[split.Number].Bins.Bit((byte)code) == 1)
                .Select(code => code + tree[split.Number].FirstCode).DefaultIfEmpty(-1).ToList();
            var last = split.Number;
            nodes[last] = split with { Value = -codes[0] };
            foreach (var code in codes.Skip(1))
            {
                nodes[last] = nodes[last] with { Right = nodes.Count };
                nodes.Add(split with { Number = last = nodes.Count, Value = -code });
            }
        }
        return nodes;
    }

    private readonly record struct Node(
        int Tree, int Number, int Feature, double Value, int Left, int Right, int MissingLeft, bool IsCategory);
}
