namespace Cluster.Learning.Training;

/// <summary>
/// Replaces each column with a 0/1 indicator column per distinct value, like scikit-learn's <c>OneHotEncoder</c>. Missing values are
/// rejected, so fill them first.
/// </summary>
internal sealed record OneHotTrainer
{
    /// <summary>A column with more distinct values than this is numeric rather than categorical.</summary>
    public const int MaxCategories = 10_000;

    /// <summary>Whether a value not seen in training is encoded as all zeros. By default it is an error.</summary>
    public bool IgnoreUnknown { get; init; }

    /// <summary>The first step of the training.</summary>
    public TrainingStep<FittedEncoder> Start() => new RangePass(IgnoreUnknown);

    /// <summary>Starts fitting an encoder with <see cref="FittedEncoder.IsOrdinal"/> set. Values may be missing.</summary>
    public static TrainingStep<FittedEncoder> StartOrdinal() => new CategoryPass(IgnoreUnknown: true, IsOrdinal: true);

    private sealed record RangePass(bool IgnoreUnknown) : Pass<FittedEncoder, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<FittedEncoder> Next(TableRange merged)
        {
            merged.CheckFeatures();
            return new CategoryPass(IgnoreUnknown);
        }
    }

    private sealed record CategoryPass(bool IgnoreUnknown, bool IsOrdinal = false) : Pass<FittedEncoder, ValueCounts>
    {
        protected override ValueCounts ComputeBlock(FeatureBlock block) => ValueCounts.Of(block);

        protected override TrainingStep<FittedEncoder> Next(ValueCounts merged)
        {
            var large = Array.FindIndex(merged.Columns, counts => counts.Count > MaxCategories);
            if (large >= 0)
            {
                throw new InvalidOperationException(
                    $"Column {large}, counted from 0, has {merged.Columns[large].Count} different values; "
                    + $"one-hot encoding takes at most {MaxCategories}.");
            }
            return new Trained<FittedEncoder>(
                new FittedEncoder([.. merged.Columns.Select(counts => counts.Keys.Order().ToArray())], IgnoreUnknown, IsOrdinal));
        }
    }
}

/// <summary>Makes a column for each of <paramref name="Categories"/>, which are ascending in each column.</summary>
/// <remarks>If <paramref name="IsOrdinal"/> is set, it instead replaces each value with its category index, or with NaN.</remarks>
internal sealed record FittedEncoder(double[][] Categories, bool IgnoreUnknown, bool IsOrdinal = false) : Transformer
{
    /// <summary>Describes how an unknown category is treated, for messages.</summary>
    public string Unknown => IsOrdinal ? "a missing value" : "none of the known categories";

    /// <inheritdoc/>
    protected override int Inputs => Categories.Length;

    /// <inheritdoc/>
    protected override double[][] TransformColumns(double[][] columns, long firstRow)
    {
        if (IsOrdinal)
        {
            return [.. columns.Zip(Categories, (values, known) =>
                Array.ConvertAll(values, value => Array.BinarySearch(known, value) is >= 0 and var place ? place : double.NaN))];
        }

        var encoded = new List<double[]>();
        for (var column = 0; column < columns.Length; column++)
        {
            var made = Categories[column].Select(_ => new double[columns[column].Length]).ToArray();
            for (var row = 0; row < columns[column].Length; row++)
            {
                var category = Array.BinarySearch(Categories[column], columns[column][row]);
                if (category >= 0)
                    made[category][row] = 1;
                else if (!IgnoreUnknown)
                    throw new UnknownCategoryException(column, firstRow + row);
            }
            encoded.AddRange(made);
        }
        return [.. encoded];
    }
}

/// <summary>Thrown when a row has a category that did not occur in training, or has none.</summary>
/// <param name="column">The column's index among the encoded columns.</param>
/// <param name="row">The number of the row over the whole table.</param>
internal sealed class UnknownCategoryException(int column, long row)
    : Exception($"Column {column} has an unknown category in row {row}, both counted from 0.")
{
    public int Column { get; } = column;

    public long Row { get; } = row;
}
