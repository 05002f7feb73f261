using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Replaces each column with a 0/1 indicator column per distinct value, like scikit-learn's <c>OneHotEncoder</c>. Missing values are
/// rejected, so fill them first, or give them a code of their own.
/// </summary>
internal sealed record OneHotTrainer
{
    /// <summary>A column with more distinct values than this is numeric rather than categorical.</summary>
    public const int MaxCategories = 10_000;

    /// <summary>Each page of categories costs boosting as much time as another column.</summary>
    public const int MaxOrdinals = 100 * FeatureBins.PageSize;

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
            if (IsOrdinal)
                return new Trained<FittedEncoder>(new FittedEncoder([.. merged.Columns.Select(Frequent)], IgnoreUnknown, IsOrdinal));

            var large = Array.FindIndex(merged.Columns, counts => counts.Count > MaxCategories);
            if (large >= 0)
            {
                throw new InvalidOperationException(
                    $"Column {large}, counted from 0, has {merged.Columns[large].Count} different values; "
                    + $"one-hot encoding takes at most {MaxCategories}.");
            }
            return new Trained<FittedEncoder>(
                new FittedEncoder([.. merged.Columns.Select(counts => counts.Keys.Order().ToArray())], IgnoreUnknown));
        }

        // No tree can split a rare category off, so a column that needs pages leaves them out. Frequent ones share a page, where
        // one split can move many of them.
        private static double[] Frequent(Dictionary<double, long> counts)
        {
            double[] codes =
            [
                .. counts.Where(count => counts.Count <= FeatureBins.Missing || count.Value >= BinSearch.PageSupport)
                    .OrderByDescending(count => count.Value).ThenBy(count => count.Key).Take(MaxOrdinals).Select(count => count.Key),
            ];
            return codes.Length <= FeatureBins.Missing ? [.. codes.Order()] : codes;
        }
    }
}

/// <summary>Makes a column for each of <paramref name="Categories"/>, which are ascending unless they need pages.</summary>
/// <remarks>If <paramref name="IsOrdinal"/> is set, it instead replaces each value with its category index, or with NaN.</remarks>
internal sealed record FittedEncoder(double[][] Categories, bool IgnoreUnknown, bool IsOrdinal = false) : Transformer
{
    // Not a field, which would be sent to other silos.
    private static readonly ConditionalWeakTable<double[], Dictionary<double, double>> Places = [];

    /// <summary>Describes how an unknown category is treated, for messages.</summary>
    public string Unknown => IsOrdinal ? "a missing value" : "none of the known categories";

    /// <summary>Says why a category is unknown, given how many the training table had.</summary>
    public string WhyUnknown(int categories) =>
        IsOrdinal && categories > FeatureBins.Missing ? "was rare or did not occur" : "did not occur";

    /// <inheritdoc/>
    protected override int Inputs => Categories.Length;

    /// <inheritdoc/>
    protected override double[][] TransformColumns(double[][] columns, long firstRow)
    {
        if (IsOrdinal)
        {
            var places = Categories.Select(
                codes => Places.GetValue(codes, static all => all.Index().ToDictionary(code => code.Item, code => (double)code.Index)));
            return [.. columns.Zip(places, (values, known) => Array.ConvertAll(values, code => known.GetValueOrDefault(code, double.NaN)))];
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
