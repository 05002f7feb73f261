using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Scikit-learn's <c>KMeans</c>: <see cref="Seeding"/> and <see cref="LloydPass"/>, once for each start.</summary>
internal sealed record KMeansTrainer : IKept
{
    public const int MaxClusters = 1000;
    public const int MaxFeatures = 2000;

    /// <summary>The limit on clusters times features. Each round sends all centers to every silo.</summary>
    public const int MaxNumbers = 250_000;

    public int NClusters { get; init; } = 8;

    public int NInit { get; init; } = 1;

    public int MaxIter { get; init; } = 300;

    public double Tol { get; init; } = 1e-4;

    public uint RandomState { get; init; }

    /// <summary>The initial centers; null for k-means++.</summary>
    public double[][]? Init { get; init; }

    /// <summary>For each row its position after a shuffled split, by which scikit-learn draws rows; null for the table's order.</summary>
    public int[]? Positions { get; init; }

    /// <exception cref="TableException">A setting is out of range.</exception>
    public TrainingStep<Clustering> Start(int features)
    {
        var error = NClusters is < 1 or > MaxClusters ? $"NClusters is {NClusters}. It must be between 1 and {MaxClusters:N0}."
            : NInit < 1 ? $"NInit is {NInit}. It must be at least 1."
            : MaxIter < 1 ? $"MaxIter is {MaxIter}. It must be at least 1."
            : !double.IsFinite(Tol) || Tol < 0 ? $"Tol is {Tol}. It must be a number of at least 0."
            : features > MaxFeatures ? $"There are {features:N0} features, and KMeans takes up to {MaxFeatures:N0}. Drop some columns."
            : features * NClusters > MaxNumbers
                ? $"{NClusters:N0} clusters times {features:N0} features exceed {MaxNumbers:N0}. Lower NClusters, or put a PCA first."
            : Init is not null && (Init.Length != NClusters || !Init.All(IsCenter))
                ? $"Init must have {NClusters} centers (NClusters), each with {features} finite numbers: one per feature."
            : null;
        return error is null ? new RangePass(this) : throw new TableException(error);

        bool IsCenter(double[] center) => center.Length == features && center.All(value => Math.Abs(value) <= Reducer.Largest);
    }

    private sealed record RangePass(KMeansTrainer Options) : Pass<Clustering, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => Reducer.RangeOf(block);

        protected override TrainingStep<Clustering> Next(TableRange merged)
        {
            Reducer.Check(merged);
            if (merged.Rows < Options.NClusters)
                throw new TableException($"{merged.Rows} rows cannot form {Options.NClusters} clusters. Lower NClusters.");
            var diameter = merged.Columns.Sum(column => (column.Largest - column.Smallest) * (column.Largest - column.Smallest));
            double[] scales = [.. merged.Columns.Select(column => Math.ScaleB(1, 62 - SliceFormat.For(column).Exponent))];
            return new KMeansRun(Options, merged.Rows, diameter, scales, new KMeansBlocks()).Begin();
        }
    }
}

/// <summary>One of the starts of a k-means training.</summary>
/// <param name="Options">The settings.</param>
/// <param name="Rows">The number of rows.</param>
/// <param name="Diameter">An upper bound on the squared distance between two rows.</param>
/// <param name="Scales">For each feature, the power of two that makes its values integers of 62 bits.</param>
/// <param name="Blocks">This silo's per-row cache.</param>
internal sealed record KMeansRun(KMeansTrainer Options, long Rows, double Diameter, double[] Scales, KMeansBlocks Blocks)
{
    /// <summary>How many starts came before this one.</summary>
    public int Number { get; init; }

    /// <summary>The sum of the centers' squared moves at which a start ends; null until the table's variance is known.</summary>
    public double? Tolerance { get; init; }

    /// <summary>The best result of the earlier starts.</summary>
    public Clustering? Best { get; init; }

    /// <summary>Hundreds of rounds with large centers would fill the journal.</summary>
    public StepNote Note => Options.NClusters * Scales.Length > 2000 ? StepNote.Replace : StepNote.Append;

    public TrainingStep<Clustering> Begin() => Options.Init is { } centers ? new LloydPass(this, centers) : Seeding.Start(this);

    public TrainingStep<Clustering> End(double[][] centers, int iterations, bool hasConverged) =>
        new InertiaPass(this, new Centroids(centers), iterations, hasConverged);

    private sealed record InertiaPass(KMeansRun Run, Centroids Model, int Iterations, bool HasConverged) : Pass<Clustering, ClusterTotals>
    {
        protected override ClusterTotals ComputeBlock(FeatureBlock block) => Model.Measure(block);

        protected override TrainingStep<Clustering> Next(ClusterTotals merged)
        {
            // As in scikit-learn, the same clusters with different labels are not an improvement.
            var best = Run.Best is { } earlier
                && (earlier.Totals.Inertia <= merged.Inertia || earlier.Totals.Members.Order().SequenceEqual(merged.Members.Order()))
                    ? earlier
                    : new Clustering(Model, merged, Iterations, HasConverged);
            return Run.Options.Init is null && Run.Number + 1 < Run.Options.NInit
                ? (Run with { Number = Run.Number + 1, Best = best }).Begin()
                : new Trained<Clustering>(best);
        }
    }
}

/// <summary>The result of a k-means training.</summary>
internal sealed record Clustering(Centroids Model, ClusterTotals Totals, int Iterations, bool HasConverged);
