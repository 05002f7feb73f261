namespace Cluster.Learning.Training;

/// <summary>How <see cref="ImputerTrainer"/> fills missing values.</summary>
internal enum ImputerStrategy
{
    /// <summary>The mean of the column's values.</summary>
    Mean,

    /// <summary>The middle one of the column's sorted values, or the mean of the middle two.</summary>
    Median,

    /// <summary>
    /// The most frequent value, or the smallest on a tie. Meant for columns with few distinct values, because silos send all of them.
    /// </summary>
    Mode,

    /// <summary><see cref="ImputerTrainer.FillValue"/>.</summary>
    Constant,
}

/// <summary>Fills missing values, like scikit-learn's <c>SimpleImputer</c>.</summary>
internal sealed record ImputerTrainer
{
    /// <summary>Defaults to the mean.</summary>
    public ImputerStrategy Strategy { get; init; }

    /// <summary>The value for <see cref="ImputerStrategy.Constant"/>.</summary>
    public double FillValue { get; init; }

    /// <summary>The first step of the training.</summary>
    public TrainingStep<FittedImputer> Start() => new RangePass(this);

    private sealed record RangePass(ImputerTrainer Options) : Pass<FittedImputer, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<FittedImputer> Next(TableRange merged)
        {
            merged.CheckFinite();
            int[] empty = [.. merged.Columns.Index().Where(column => column.Item.Missing == merged.Rows).Select(column => column.Index)];
            if (empty.Length > 0 && Options.Strategy != ImputerStrategy.Constant)
                throw new EmptyColumnsException(empty);
            return Options.Strategy switch
            {
                ImputerStrategy.Mean => new MeanPass([.. merged.Columns.Select(range => SliceFormat.For(range))]),
                ImputerStrategy.Median => MedianPass.First([.. merged.Columns.Select(range => merged.Rows - range.Missing)]),
                ImputerStrategy.Mode => new FrequencyPass(),
                _ => new Trained<FittedImputer>(new FittedImputer([.. merged.Columns.Select(_ => Options.FillValue)])),
            };
        }
    }

    private sealed record MeanPass(SliceFormat[] Formats) : Pass<FittedImputer, TableSums>
    {
        protected override TableSums ComputeBlock(FeatureBlock block) => ColumnMoments.Compute(block, Formats);

        protected override TrainingStep<FittedImputer> Next(TableSums merged) =>
            new Trained<FittedImputer>(new FittedImputer([.. ColumnMoments.From(merged, Formats).Select(column => column.Mean)]));
    }

    private sealed record FrequencyPass : Pass<FittedImputer, ValueCounts>
    {
        protected override ValueCounts ComputeBlock(FeatureBlock block) => ValueCounts.Of(block);

        protected override TrainingStep<FittedImputer> Next(ValueCounts merged) =>
            new Trained<FittedImputer>(new FittedImputer(
                [.. merged.Columns.Select(counts => counts.OrderByDescending(pair => pair.Value).ThenBy(pair => pair.Key).First().Key)]));
    }
}

/// <summary>Thrown when columns have no value to fill the missing ones with.</summary>
/// <param name="columns">Their indexes among the columns to fill.</param>
internal sealed class EmptyColumnsException(int[] columns) : Exception($"Columns {string.Join(", ", columns)} have no values.")
{
    public int[] Columns { get; } = columns;
}

/// <summary>Replaces missing values with the column's entry in <paramref name="Values"/>.</summary>
internal sealed record FittedImputer(double[] Values) : Transformer
{
    /// <inheritdoc/>
    protected override int Inputs => Values.Length;

    /// <inheritdoc/>
    protected override double[][] TransformColumns(double[][] columns, long firstRow) =>
    [
        .. columns.Select((column, i) =>
            double.IsNaN(Lanes.Largest(column)) ? Array.ConvertAll(column, value => double.IsNaN(value) ? Values[i] : value) : column),
    ];
}
