using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Scikit-learn's <c>PCA</c>, in one pass over the table.</summary>
internal sealed record PcaTrainer
{
    /// <summary>The driver's time grows with the cube of this.</summary>
    public const int MaxFeatures = 1024;

    /// <summary>A count, a share of the variance below 1, or infinity for all components.</summary>
    public double NComponents { get; init; } = double.PositiveInfinity;

    public bool Whiten { get; init; }

    /// <exception cref="TableException">A setting is out of range.</exception>
    public TrainingStep<Projection> Start(int features)
    {
        if (features > MaxFeatures)
            throw new TableException($"There are {features:N0} features, and PCA takes up to {MaxFeatures:N0}. Drop some columns.");
        Check(features, "features");
        return new ScatterPass(this);
    }

    private void Check(long max, string limit)
    {
        if (NComponents is (> 0 and < 1) or double.PositiveInfinity)
            return;
        if (!double.IsInteger(NComponents) || NComponents < 1 || NComponents > max)
        {
            throw new TableException(
                $"NComponents is {NComponents}. Give a count from 1 to {max} (the number of {limit}), or a share of variance below 1.");
        }
    }

    private sealed record ScatterPass(PcaTrainer Options) : Pass<Projection, ScatterTree>
    {
        protected override ScatterTree ComputeBlock(FeatureBlock block) => ScatterTree.Of(block);

        protected override TrainingStep<Projection> Next(ScatterTree merged)
        {
            var scatter = merged.Finish();
            Options.Check(scatter.Rows, "rows");
            var total = Enumerable.Range(0, scatter.Origin.Length).Sum(i => scatter[i, i]);
            if (total == 0)
                throw new TableException("PCA needs at least two rows that differ in a feature.");

            var (axes, squares) = (new List<double[]>(), new List<double>());
            if (scatter.Origin.Length < WideProducts.MinColumns || !TakeEnough(LeadingAxes.Of(scatter)))
                TakeEnough(PrincipalAxes.Of(scatter, (int)Math.Min(scatter.Rows - 1, MaxFeatures)));
            return new Trained<Projection>(new Projection(scatter.Means, [.. axes])
            {
                Variances = [.. squares.Select(sum => sum / (scatter.Rows - 1))],
                Ratios = [.. squares.Select(sum => sum / total)],
                Whiten = Options.Whiten,
            });

            bool TakeEnough(IEnumerable<(double, double[])> found)
            {
                (axes, squares) = ([], []);
                foreach (var (sum, axis) in found)
                {
                    axes.Add(axis);
                    squares.Add(sum);
                    if (axes.Count == Math.Min(Math.Min(scatter.Rows, axis.Length), Options.NComponents)
                        || (Options.NComponents < 1 && squares.Sum() / total > Options.NComponents))
                    {
                        return true;
                    }
                }

                return false;
            }
        }
    }
}

/// <summary>Replaces the features with their coordinates along the principal components.</summary>
internal sealed record Projection(double[] Mean, double[][] Components) : Reducer
{
    public double[] Variances { get; init; } = [];

    /// <summary>Each component's share of the table's variance.</summary>
    public double[] Ratios { get; init; } = [];

    public bool Whiten { get; init; }

    public override string[] Names => [.. Components.Select((_, i) => $"pca{i}")];

    protected override int Inputs => Mean.Length;

    /// <summary>The factor of a coordinate. Whitening a component without variance would only magnify rounding errors.</summary>
    public double ScaleOf(int component) => !Whiten ? 1 : Variances[component] == 0 ? 0 : 1 / Math.Sqrt(Variances[component]);

    protected override double[][] Reduce(FeatureBlock block)
    {
        var results = Array.ConvertAll(Components, _ => new double[block.Rows]);
        double[] scales = [.. Enumerable.Range(0, results.Length).Select(ScaleOf)];
        Span<double> centered = stackalloc double[SlicedColumns.Rows];
        foreach (var (start, rows) in block.Groups())
        {
            for (var column = 0; column < Mean.Length; column++)
            {
                Lanes.Shift(block.Columns[column].AsSpan(start, rows), Mean[column], 1, centered);
                for (var i = 0; i < results.Length; i++)
                    Lanes.AddScaled(centered, Components[i][column] * scales[i], results[i].AsSpan(start, rows));
            }
        }
        return results;
    }
}
