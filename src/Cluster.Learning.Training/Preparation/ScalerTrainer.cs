namespace Cluster.Learning.Training;

/// <summary>
/// Subtracts the mean of each column and divides by its standard deviation, as scikit-learn's <c>StandardScaler</c>. Missing values stay
/// missing.
/// </summary>
internal sealed record ScalerTrainer
{
    /// <summary>Whether to subtract the mean.</summary>
    public bool WithMean { get; init; } = true;

    /// <summary>Whether to divide by the standard deviation.</summary>
    public bool WithDeviation { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<FittedScaler> Start() => new RangePass(this);

    private sealed record RangePass(ScalerTrainer Options) : Pass<FittedScaler, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<FittedScaler> Next(TableRange merged)
        {
            merged.CheckFinite();
            return new MomentPass(Options, [.. merged.Columns.Select(range => SliceFormat.For(range))]);
        }
    }

    private sealed record MomentPass(ScalerTrainer Options, SliceFormat[] Formats) : Pass<FittedScaler, TableSums>
    {
        protected override TableSums ComputeBlock(FeatureBlock block) => ColumnMoments.Compute(block, Formats);

        protected override TrainingStep<FittedScaler> Next(TableSums merged)
        {
            var moments = ColumnMoments.From(merged, Formats);
            return new Trained<FittedScaler>(new FittedScaler(
                [.. moments.Select(column => Options.WithMean ? column.Mean : 0)],
                [.. moments.Select(column => Options.WithDeviation ? Deviation(column) : 1)]));
        }

        // Scikit-learn's test for columns that vary only by rounding error. Such columns are not scaled.
        private static double Deviation(ColumnMoments column)
        {
            var epsilon = Math.ScaleB(1, -52);
            var rounding = column.Count * column.Mean * epsilon;
            return column.Variance <= column.Count * epsilon * column.Variance + rounding * rounding ? 1 : Math.Sqrt(column.Variance);
        }
    }
}

/// <summary>Subtracts <paramref name="Means"/> and divides by <paramref name="Deviations"/>.</summary>
internal sealed record FittedScaler(double[] Means, double[] Deviations) : Transformer
{
    /// <inheritdoc/>
    protected override int Inputs => Means.Length;

    /// <inheritdoc/>
    protected override double[][] TransformColumns(double[][] columns, long firstRow) =>
        [.. columns.Select((column, i) => Array.ConvertAll(column, value => (value - Means[i]) / Deviations[i]))];
}
