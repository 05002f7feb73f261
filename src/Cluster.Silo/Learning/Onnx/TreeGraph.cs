using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Trees as an operation of ONNX, and back.</summary>
internal static class TreeGraph
{
    /// <summary>The fewest bytes that a node takes in a file: two doubles, its mode, and five integers.</summary>
    public const int FewestNodeBytes = 32;

    /// <summary>For each row the mean of what the trees say: the probability of each class, or a number.</summary>
    public static string Add(OnnxGraph graph, string features, TreeModel model)
    {
        var isClassifier = model is TreeClassifier;
        var (trees, nodes, splits, yes, no) = (new List<long>(), new List<long>(), new List<long>(), new List<long>(), new List<long>());
        var (thresholds, weights) = (new List<double>(), new List<double>());
        var (leafTrees, leafNodes, leafOutputs, leafValues) = (new List<long>(), new List<long>(), new List<long>(), new List<double>());
        for (var number = 0; number < model.Trees.Length; number++)
        {
            var tree = model.Trees[number];
            for (var node = 0; node < tree.Nodes; node++)
            {
                var isLeaf = tree.Features[node] < 0;
                trees.Add(number);
                nodes.Add(node);
                splits.Add(isLeaf ? 0 : tree.Features[node]);
                thresholds.Add(isLeaf ? 0 : tree.Thresholds[node]);
                weights.Add(tree.Weights[node]);
                yes.Add(isLeaf ? 0 : node + 1);
                no.Add(isLeaf ? 0 : tree.Right[node]);
                if (!isLeaf) continue;

                var values = tree.Values.AsSpan(node * tree.Outputs, tree.Outputs);
                var all = 0.0;
                foreach (var value in values) all += value;
                for (var output = 0; output < values.Length; output++)
                {
                    // Of two classes, ONNX Runtime takes a lone weight s for a margin, and answers [-s, s].
                    if (values.Length > 2 && values[output] == 0) continue;
                    leafTrees.Add(number);
                    leafNodes.Add(node);
                    leafOutputs.Add(output);
                    leafValues.Add(isClassifier ? values[output] / all : values[output]);
                }
            }
        }

        // Trees compare numbers of single precision.
        var single = graph.Add("Cast", [features], OnnxAttribute.Of("to", (long)OnnxType.Single));
        var compared = graph.Add("Cast", [single], OnnxAttribute.Of("to", (long)OnnxType.Double));
        var outputs = model.Trees[0].Outputs;
        var prefix = isClassifier ? "class" : "target";
        OnnxAttribute[] common =
        [
            OnnxAttribute.Of("nodes_treeids", trees.ToArray()),
            OnnxAttribute.Of("nodes_nodeids", nodes.ToArray()),
            OnnxAttribute.Of("nodes_featureids", splits.ToArray()),
            OnnxAttribute.Of("nodes_modes", model.Trees.SelectMany(tree => tree.Features.Select(feature => feature < 0 ? "LEAF" : "BRANCH_LEQ"))),
            OnnxAttribute.Of("nodes_values_as_tensor", thresholds.ToArray()),
            OnnxAttribute.Of("nodes_hitrates_as_tensor", weights.ToArray()),
            OnnxAttribute.Of("nodes_truenodeids", yes.ToArray()),
            OnnxAttribute.Of("nodes_falsenodeids", no.ToArray()),
            OnnxAttribute.Of($"{prefix}_treeids", leafTrees.ToArray()),
            OnnxAttribute.Of($"{prefix}_nodeids", leafNodes.ToArray()),
            OnnxAttribute.Of($"{prefix}_ids", leafOutputs.ToArray()),
            OnnxAttribute.Of($"{prefix}_weights_as_tensor", leafValues.ToArray()),
        ];
        var sums = isClassifier
            ? graph.AddLearned("TreeEnsembleClassifier", compared, 2, [.. common, OnnxAttribute.Of("classlabels_int64s", [.. Enumerable.Range(0, outputs).Select(output => (long)output)])])
            : graph.AddLearned("TreeEnsembleRegressor", compared, 1, [.. common, OnnxAttribute.Of("n_targets", outputs)]);
        return graph.Add("Div", [graph.Add("Cast", [sums], OnnxAttribute.Of("to", (long)OnnxType.Double)), graph.AddConstant([(double)model.Trees.Length], 1)]);
    }

    /// <summary>Reads the trees of a file. How mixed their nodes were is not in it.</summary>
    /// <param name="file">The file.</param>
    /// <param name="classes">How many classes they tell apart; 0 for trees that predict numbers.</param>
    public static DecisionTree[] Read(OnnxFile file, int classes)
    {
        var prefix = classes > 0 ? "class" : "target";
        var outputs = Math.Max(classes, 1);
        var counts = file.Attribute("nodes_treeids").CountBy(tree => tree).OrderBy(tree => tree.Key).Select(tree => tree.Value).ToArray();
        var starts = new int[counts.Length];
        for (var tree = 1; tree < starts.Length; tree++) starts[tree] = starts[tree - 1] + counts[tree - 1];

        var (splits, right, thresholds, weights) = (
            file.Attribute("nodes_featureids"), file.Attribute("nodes_falsenodeids"), file.AttributeDoubles("nodes_values_as_tensor"), file.AttributeDoubles("nodes_hitrates_as_tensor"));
        var values = new double[splits.Length * outputs];
        var (leafTrees, leafNodes, leafOutputs, leafValues) = (
            file.Attribute($"{prefix}_treeids"), file.Attribute($"{prefix}_nodeids"), file.Attribute($"{prefix}_ids"), file.AttributeDoubles($"{prefix}_weights_as_tensor"));
        for (var i = 0; i < leafValues.Length; i++)
        {
            var node = starts[leafTrees[i]] + (int)leafNodes[i];
            // Classes were counted: the rounding of their shares is undone.
            values[node * outputs + leafOutputs[i]] = classes > 0 ? Math.Round(leafValues[i] * weights[node]) : leafValues[i];
        }

        return [.. starts.Zip(counts, (start, count) =>
        {
            int[] features = [.. Enumerable.Range(start, count).Select(node => right[node] == 0 ? -1 : (int)splits[node])];
            int[] others = [.. Enumerable.Range(start, count).Select(node => right[node] == 0 ? -1 : (int)right[node])];
            return new DecisionTree(
                features,
                thresholds[start..(start + count)],
                others,
                values[(start * outputs)..((start + count) * outputs)],
                new double[count],
                [.. weights[start..(start + count)].Select(weight => (long)weight)],
                Depth(features, others));
        })];
    }

    private static int Depth(int[] features, int[] right)
    {
        var depths = new int[features.Length];
        for (var node = 0; node < features.Length; node++)
            if (features[node] >= 0)
                depths[node + 1] = depths[right[node]] = depths[node] + 1;
        return depths.Max();
    }
}
