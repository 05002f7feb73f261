namespace Cluster.Learning.Training;

/// <summary>
/// A grown tree. Node 0 is the root, and a node's left child follows it. A row goes left where its value, in single precision, is at most
/// the threshold.
/// </summary>
/// <param name="Features">The feature that each node compares, or -1 for a leaf.</param>
/// <param name="Thresholds">The threshold of each node.</param>
/// <param name="Right">The right child of each internal node.</param>
/// <param name="Values">For each node, integers in proportion to the weights of its classes, or the mean of its targets.</param>
/// <param name="Impurities">The impurity of each node.</param>
/// <param name="Weights">The sum of weights of each node's rows.</param>
/// <param name="Depth">The number of comparisons on the longest path to a leaf.</param>
internal sealed record DecisionTree(
    int[] Features, double[] Thresholds, int[] Right, double[] Values, double[] Impurities, double[] Weights, int Depth)
{
    /// <summary>How many nodes the tree has, leaves included.</summary>
    public int Nodes => Features.Length;

    /// <summary>How many numbers a leaf holds.</summary>
    public int Outputs => Values.Length / Nodes;

    /// <summary>The values of the leaf that a row ends in.</summary>
    public ReadOnlySpan<double> Leaf(ReadOnlySpan<float> row)
    {
        var node = 0;
        while (Features[node] is var feature and >= 0)
            node = row[feature] <= Thresholds[node] ? node + 1 : Right[node];
        return Values.AsSpan(node * Outputs, Outputs);
    }

    /// <summary>Each feature's share of the impurity decrease. The shares sum to 1, or are all 0 for a tree without splits.</summary>
    public double[] Importances(int features)
    {
        var importances = new double[features];
        for (var node = 0; node < Nodes; node++)
        {
            if (Features[node] < 0)
                continue;
            var (left, right) = (node + 1, Right[node]);
            importances[Features[node]] += Weights[node] * Impurities[node] - Weights[left] * Impurities[left]
                - Weights[right] * Impurities[right];
        }
        Normalise(importances);
        return importances;
    }

    /// <summary>Divides numbers by their sum, unless that is 0.</summary>
    public static void Normalise(Span<double> numbers)
    {
        var sum = 0.0;
        foreach (var number in numbers)
            sum += number;
        if (sum <= 0)
            return;
        foreach (ref var number in numbers)
            number /= sum;
    }
}
