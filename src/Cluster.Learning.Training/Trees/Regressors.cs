namespace Cluster.Learning.Training;

/// <summary>Grows a tree like scikit-learn's <c>DecisionTreeRegressor</c> with squared error.</summary>
internal sealed record TreeRegressorTrainer : TreeTraining<TreeRegressor>
{
    /// <summary>Grows the tree.</summary>
    public override TreeRegressor Fit(RankedTable table, CancellationToken cancellation = default)
    {
        var rows = TreeRows.All(table);
        var search = new MeanSearch(rows, table.Target, MinSamplesLeaf);
        return new TreeRegressor([Grow(rows, search, ChooseRandomState(), cancellation)], table.Columns.Length);
    }
}

/// <summary>Grows a forest like scikit-learn's <c>RandomForestRegressor</c> with squared error.</summary>
internal sealed record ForestRegressorTrainer : ForestTraining<TreeRegressor>
{
    /// <summary>Grows the trees.</summary>
    public override TreeRegressor Fit(RankedTable table, CancellationToken cancellation = default) =>
        new(GrowAll(table, cancellation), table.Columns.Length);

    protected override SplitSearch Search(TreeRows rows, double[] target) => new MeanSearch(rows, target, MinSamplesLeaf);
}

/// <summary>Trees that predict numbers.</summary>
internal sealed record TreeRegressor(DecisionTree[] Trees, int Features) : TreeModel(Trees, Features)
{
    /// <summary>The predicted number of each row: the mean of the leaves that it ends in.</summary>
    public double[] Predict(FeatureBlock block) => Average(block)[0];

    protected override void Add(ReadOnlySpan<double> leaf, Span<double> sums) => sums[0] += leaf[0];
}
