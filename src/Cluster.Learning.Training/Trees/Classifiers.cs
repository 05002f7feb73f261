namespace Cluster.Learning.Training;

/// <summary>Grows the same tree as scikit-learn's <c>DecisionTreeClassifier</c>.</summary>
internal sealed record TreeClassifierTrainer : TreeTraining<TreeClassifier>
{
    public ClassCriterion Criterion { get; init; }

    /// <summary>Grows the tree.</summary>
    public override TreeClassifier Fit(RankedTable table, CancellationToken cancellation = default)
    {
        var rows = TreeRows.All(table);
        var search = ClassSearch.For(rows, table.Target, Criterion, MinSamplesLeaf);
        return new TreeClassifier([Grow(rows, search, ChooseRandomState(), cancellation)], table.Columns.Length);
    }
}

/// <summary>Grows the same trees as scikit-learn's <c>RandomForestClassifier</c>.</summary>
internal sealed record ForestClassifierTrainer : ForestTraining<TreeClassifier>
{
    public ForestClassifierTrainer() => MaxFeatures = MaxFeatures.Sqrt;

    public ClassCriterion Criterion { get; init; }

    /// <summary>Grows the trees.</summary>
    public override TreeClassifier Fit(RankedTable table, CancellationToken cancellation = default) =>
        new(GrowAll(table, cancellation), table.Columns.Length);

    protected override SplitSearch Search(TreeRows rows, double[] target) => ClassSearch.For(rows, target, Criterion, MinSamplesLeaf);
}

/// <summary>Trees that predict classes.</summary>
internal sealed record TreeClassifier(DecisionTree[] Trees, int Features) : TreeModel(Trees, Features)
{
    /// <summary>Each row's probability for each class: the class's mean fraction in the leaves that the row reaches.</summary>
    public double[][] PredictProbabilities(FeatureBlock block) => Average(block);

    /// <summary>The most probable class of each row. Ties go to the first class.</summary>
    public int[] Predict(FeatureBlock block) => LikeliestClasses(PredictProbabilities(block), block.Rows);

    /// <summary>The index of each row's highest probability. Ties go to the first.</summary>
    public static int[] LikeliestClasses(double[][] probabilities, int rows)
    {
        var classes = new int[rows];
        for (var row = 0; row < classes.Length; row++)
        {
            for (var number = 1; number < probabilities.Length; number++)
            {
                if (probabilities[number][row] > probabilities[classes[row]][row])
                    classes[row] = number;
            }
        }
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
