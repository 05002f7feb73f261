using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>A node of a boosted tree. A tree is an array of them, in which children come after their parent.</summary>
/// <param name="Value">The score of a leaf, the largest number that goes left, or NaN for a split of categories.</param>
/// <param name="Left">The index of the left child; 0 in a leaf. The right child has the next index.</param>
/// <param name="Feature">The feature to split on.</param>
/// <param name="Bins">The bins that go left. For a numeric feature, a saved model keeps only the bin of missing values.</param>
/// <param name="Gain">How much the split improves the fit. A saved model does not keep it.</param>
internal readonly record struct BoostedNode(double Value, int Left = 0, int Feature = 0, BinSet Bins = default, double Gain = 0)
{
    /// <summary>The category of bin 0 in a finished model. See <see cref="FeatureBins.Page"/>.</summary>
    public int FirstCode { get; init; }

    public bool IsLeaf => Left == 0;

    public bool IsCategory => double.IsNaN(Value);
}

/// <summary>Trees whose scores add up. With more than two classes, the trees belong to the classes in turn.</summary>
internal sealed record BoostedModel(BoostingLoss Loss, BoostedNode[][] Trees)
{
    private const int RowsPerBatch = 2048;

    /// <summary>Predicts the value or class of each row.</summary>
    public double[] Predict(FeatureBlock block) => Decide(Scores(block));

    /// <summary>Converts each row's scores to a predicted value or class.</summary>
    public double[] Decide(double[][] scores) => Loss.Classes.Length switch
    {
        0 => scores[0],
        2 => Array.ConvertAll(scores[0], score => (double)Loss.Classes[score > 0 ? 1 : 0]),
        _ => Array.ConvertAll(TreeClassifier.LikeliestClasses(scores, scores[0].Length), place => (double)Loss.Classes[place]),
    };

    public double[][] Scores(FeatureBlock block)
    {
        var scores = Loss.Start(block.Rows);
        var (spare, open) = (new int[Math.Min(block.Rows, RowsPerBatch)], new Stack<(int Node, int Start, int Count)>());
        foreach (var rows in Enumerable.Range(0, block.Rows).Chunk(RowsPerBatch))
        {
            for (var tree = 0; tree < Trees.Length; tree++)
            {
                for (open.Push((0, 0, rows.Length)); open.TryPop(out var at);)
                {
                    ref var node = ref Trees[tree][at.Node];
                    if (node.IsLeaf)
                    {
                        RowPartition.Add(node.Value, rows.AsSpan(at.Start, at.Count), scores[tree % scores.Length]);
                        continue;
                    }
                    var left = Divide(node, block.Columns[node.Feature], rows.AsSpan(at.Start, at.Count), spare);
                    if (left > 0)
                        open.Push((node.Left, at.Start, left));
                    if (left < at.Count)
                        open.Push((node.Left + 1, at.Start + left, at.Count - left));
                }
            }
        }
        return scores;
    }

    /// <summary>Each feature's share of the gain of all splits.</summary>
    public double[] FeatureImportances(int features)
    {
        var gains = new double[features];
        foreach (var node in Trees.SelectMany(tree => tree))
            gains[node.Feature] += node.Gain;
        return gains.Sum() is > 0 and var total ? Array.ConvertAll(gains, gain => gain / total) : gains;
    }

    // Moves the rows that go left to the front, and counts them. Walking down row by row would mispredict a branch at most nodes.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int Divide(BoostedNode node, double[] values, Span<int> rows, Span<int> spare)
    {
        var (left, bins) = (0, node.Bins);
        for (var i = 0; i < rows.Length; i++)
        {
            var value = values[spare[i - left] = rows[left] = rows[i]];
            left += double.IsNaN(value) ? bins.Bit(FeatureBins.Missing)
                : node.IsCategory ? (int)value - node.FirstCode is >= 0 and < FeatureBins.Missing and var bin ? bins.Bit((byte)bin) : 0
                : Unsafe.BitCast<bool, byte>(value <= node.Value);
        }
        spare[..(rows.Length - left)].CopyTo(rows[left..]);
        return left;
    }
}
