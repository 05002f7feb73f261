using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Converts trees to and from an ONNX tree ensemble.</summary>
internal static class TreeGraph
{
    /// <summary>The minimum size of a node in a file: two doubles, its mode, and five integers.</summary>
    public const int MinNodeBytes = 32;

    /// <summary>Adds the trees. The output is their mean prediction for each row: class probabilities, or a value.</summary>
    public static string Add(OnnxGraph graph, string features, TreeModel model)
    {
        var isClassifier = model is TreeClassifier;

        // Enumerated again for each attribute, because lists would take several times the memory of the file.
        var (nodes, leaves) = (Nodes(model), Leaves(model));
        var (count, leafCount) = (model.Trees.Sum(tree => tree.Nodes), leaves.Count());

        // Trees compare single-precision values.
        var single = graph.Add("Cast", [features], OnnxAttribute.Of("to", (long)OnnxType.Single));
        var compared = graph.Add("Cast", [single], OnnxAttribute.Of("to", (long)OnnxType.Double));
        var outputs = model.Trees[0].Outputs;
        var prefix = isClassifier ? "class" : "target";
        OnnxAttribute[] common =
        [
            OnnxAttribute.Of("nodes_treeids", nodes.Select(node => node.TreeNumber)),
            OnnxAttribute.Of("nodes_nodeids", nodes.Select(node => node.Number)),
            OnnxAttribute.Of("nodes_featureids", nodes.Select(node => node.IsLeaf ? 0L : node.Tree.Features[node.Number])),
            OnnxAttribute.Of("nodes_modes", nodes.Select(node => node.IsLeaf ? "LEAF" : "BRANCH_LEQ")),
            OnnxAttribute.Of("nodes_values_as_tensor", count, nodes.Select(node => node.IsLeaf ? 0 : node.Tree.Thresholds[node.Number])),
            OnnxAttribute.Of("nodes_hitrates_as_tensor", count, nodes.Select(node => node.Weight(isClassifier))),
            OnnxAttribute.Of("nodes_truenodeids", nodes.Select(node => node.IsLeaf ? 0 : node.Number + 1)),
            OnnxAttribute.Of("nodes_falsenodeids", nodes.Select(node => node.IsLeaf ? 0L : node.Tree.Right[node.Number])),
            OnnxAttribute.Of($"{prefix}_treeids", leaves.Select(leaf => leaf.Node.TreeNumber)),
            OnnxAttribute.Of($"{prefix}_nodeids", leaves.Select(leaf => leaf.Node.Number)),
            OnnxAttribute.Of($"{prefix}_ids", leaves.Select(leaf => leaf.Output)),
            OnnxAttribute.Of($"{prefix}_weights_as_tensor", leafCount, leaves.Select(leaf => leaf.Value)),
        ];
        var sums = isClassifier
            ? graph.AddLearned(
                "TreeEnsembleClassifier",
                compared,
                2,
                [.. common, OnnxAttribute.Of("classlabels_int64s", [.. Enumerable.Range(0, outputs).Select(output => (long)output)])])
            : graph.AddLearned("TreeEnsembleRegressor", compared, 1, [.. common, OnnxAttribute.Of("n_targets", outputs)]);
        return graph.Add(
            "Div",
            [graph.Add("Cast", [sums], OnnxAttribute.Of("to", (long)OnnxType.Double)), graph.AddConstant([(double)model.Trees.Length], 1)]);
    }

    /// <summary>Reads the trees of a file. The file does not store node impurities.</summary>
    /// <param name="file">The file.</param>
    /// <param name="classes">The number of classes; 0 for regression trees.</param>
    public static DecisionTree[] Read(OnnxFile file, int classes)
    {
        var prefix = classes > 0 ? "class" : "target";
        var outputs = Math.Max(classes, 1);
        var counts = file.Attribute("nodes_treeids").CountBy(tree => tree).OrderBy(tree => tree.Key).Select(tree => tree.Value).ToArray();
        var (splits, right) = (file.Attribute("nodes_featureids").ToArray(), file.Attribute("nodes_falsenodeids").ToArray());
        var (thresholds, weights) = (file.AttributeDoubles("nodes_values_as_tensor"), file.AttributeDoubles("nodes_hitrates_as_tensor"));
        var (trees, start) = (new DecisionTree[counts.Length], 0);
        foreach (var (number, count) in counts.Index())
        {
            var nodes = Enumerable.Range(start, count);
            int[] features = [.. nodes.Select(node => right[node] == 0 ? -1 : splits[node])];
            int[] others = [.. nodes.Select(node => right[node] == 0 ? -1 : right[node])];
            trees[number] = new DecisionTree(
                features,
                thresholds[start..(start + count)],
                others,
                new double[count * outputs],
                new double[count],
                weights[start..(start + count)],
                Depth(features, others));
            start += count;
        }

        var leaves = file.Attribute($"{prefix}_treeids").Zip(file.Attribute($"{prefix}_nodeids"), file.Attribute($"{prefix}_ids"));
        foreach (var ((tree, node, output), value) in leaves.Zip(file.AttributeDoubles($"{prefix}_weights_as_tensor")))
        {
            // Recover the integer class counts from the stored fractions.
            trees[tree].Values[node * outputs + output] = classes > 0 ? Math.Round(value * trees[tree].Weights[node]) : value;
        }
        return trees;
    }

    private static IEnumerable<Node> Nodes(TreeModel model) =>
        model.Trees.SelectMany((tree, number) => Enumerable.Range(0, tree.Nodes).Select(node => new Node(tree, number, node)));

    private static IEnumerable<(Node Node, long Output, double Value)> Leaves(TreeModel model)
    {
        foreach (var leaf in Nodes(model).Where(node => node.IsLeaf))
        {
            var (values, outputs, all) = (leaf.Tree.Values, leaf.Tree.Outputs, 0.0);
            for (var output = 0; output < outputs; output++)
                all += values[leaf.Number * outputs + output];
            for (var output = 0; output < outputs; output++)
            {
                // With two classes, ONNX Runtime treats a single weight s as a margin and returns [-s, s].
                var value = values[leaf.Number * outputs + output];
                if (outputs <= 2 || value != 0)
                    yield return (leaf, output, model is TreeClassifier ? value / all : value);
            }
        }
    }

    private static int Depth(int[] features, int[] right)
    {
        var depths = new int[features.Length];
        for (var node = 0; node < features.Length; node++)
        {
            if (features[node] >= 0)
                depths[node + 1] = depths[right[node]] = depths[node] + 1;
        }
        return depths.Max();
    }

    private readonly record struct Node(DecisionTree Tree, long TreeNumber, long Number)
    {
        public bool IsLeaf => Tree.Features[Number] < 0;

        // A reader multiplies the shares of a leaf's classes by this number to restore its values.
        public double Weight(bool hasClasses) => hasClasses && IsLeaf
            ? new ArraySegment<double>(Tree.Values, (int)Number * Tree.Outputs, Tree.Outputs).Sum()
            : Tree.Weights[Number];
    }
}
