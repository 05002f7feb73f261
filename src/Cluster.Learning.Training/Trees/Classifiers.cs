namespace Cluster.Learning.Training;

/// <summary>Predicts classes with one tree, the one that scikit-learn's class of this name grows.</summary>
internal sealed record TreeClassifierTrainer : TreeTraining<TreeClassifier>
{
    /// <summary>What makes a split good.</summary>
    public ClassCriterion Criterion { get; init; }

    /// <summary>Grows the tree.</summary>
    public override TreeClassifier Fit(RankedTable table, CancellationToken cancellation = default)
    {
        var rows = TreeRows.All(table);
        var search = ClassSearch.For(rows, table.Target, Criterion, MinSamplesLeaf);
        return new TreeClassifier([Grow(rows, search, ChooseRandomState(), cancellation)], table.Columns.Length);
    }
}

/// <summary>Predicts classes with many trees, those that scikit-learn's class of this name grows.</summary>
internal sealed record ForestClassifierTrainer : ForestTraining<TreeClassifier>
{
    public ForestClassifierTrainer() => MaxFeatures = MaxFeatures.Sqrt;

    /// <summary>What makes a split good.</summary>
    public ClassCriterion Criterion { get; init; }

    /// <summary>Grows the trees.</summary>
    public override TreeClassifier Fit(RankedTable table, CancellationToken cancellation = default) =>
        new(GrowAll(table, cancellation), table.Columns.Length);

    protected override SplitSearch Search(TreeRows rows, double[] target) => ClassSearch.For(rows, target, Criterion, MinSamplesLeaf);
}

/// <summary>Trees that predict classes.</summary>
internal sealed record TreeClassifier(DecisionTree[] Trees, int Features) : TreeModel(Trees, Features)
{
    /// <summary>
    /// For each class number, the probability of each row to belong to it: the mean share of the class in the leaves that the row ends in.
    /// </summary>
    public double[][] PredictProbabilities(FeatureBlock block) => Average(block);

    /// <summary>The most probable class of each row; the first of equally probable ones.</summary>
    public int[] Predict(FeatureBlock block) => MostProbable(PredictProbabilities(block), block.Rows);

    /// <summary>The class of each row whose probability is the highest; the first of equally probable ones.</summary>
    public static int[] MostProbable(double[][] probabilities, int rows)
    {
        var classes = new int[rows];
        for (var row = 0; row < classes.Length; row++)
            for (var number = 1; number < probabilities.Length; number++)
                if (probabilities[number][row] > probabilities[classes[row]][row])
                    classes[row] = number;
        return classes;
    }

    protected override void Add(ReadOnlySpan<double> leaf, Span<double> sums)
    {
        var all = 0.0;
        foreach (var weight in leaf)
            all += weight;
        for (var i = 0; i < sums.Length; i++)
            sums[i] += leaf[i] / all;
    }
}
