namespace Cluster.Learning.Training;

/// <summary>One or more grown trees that predict together.</summary>
/// <param name="Trees">The trees. Their order decides how sums are rounded.</param>
/// <param name="Features">How many features a row has.</param>
internal abstract record TreeModel(DecisionTree[] Trees, int Features)
{
    /// <summary>The share of each feature in the trees' splits. They add up to 1, unless no tree has a split.</summary>
    public double[] FeatureImportances()
    {
        var mean = new double[Features];
        foreach (var tree in Trees)
        {
            var importances = tree.Importances(Features);
            for (var i = 0; i < Features; i++)
                mean[i] += importances[i] / Trees.Length;
        }
        DecisionTree.Normalise(mean);
        return mean;
    }

    /// <summary>For each output and row, the mean of what the trees predict.</summary>
    protected double[][] Average(FeatureBlock block)
    {
        if (block.Columns.Length != Features)
        {
            throw new ArgumentException(
                $"The model was trained on {Features} columns; these rows have {block.Columns.Length}.", nameof(block));
        }
        if (block.Rows > 0)
        {
            var range = TableRange.Of(block);
            range.CheckFeatures();
            RankedColumn.Check(range);
        }

        var columns = block.Columns.Select(RankedColumn.ToSingle).ToArray();
        var means = new double[Trees[0].Outputs][];
        foreach (ref var mean in means.AsSpan())
            mean = new double[block.Rows];
        var row = new float[Features];
        var sums = new double[means.Length];
        for (var i = 0; i < block.Rows; i++)
        {
            for (var column = 0; column < Features; column++)
                row[column] = columns[column][i];
            Array.Clear(sums);
            foreach (var tree in Trees)
                Add(tree.Leaf(row), sums);
            for (var output = 0; output < sums.Length; output++)
                means[output][i] = sums[output] / Trees.Length;
        }
        return means;
    }

    /// <summary>Adds one tree's prediction to the sums.</summary>
    protected abstract void Add(ReadOnlySpan<double> leaf, Span<double> sums);
}
