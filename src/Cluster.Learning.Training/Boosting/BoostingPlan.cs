using System.Buffers;

namespace Cluster.Learning.Training;

/// <summary>Everything that is fixed before the first tree grows.</summary>
/// <param name="Loss">The classes and the first prediction.</param>
/// <param name="Features">The bins of each feature.</param>
/// <param name="Rows">The number of rows that the trees learn from.</param>
/// <param name="Validation">The validation rows for early stopping, ascending; empty if early stopping is off.</param>
internal sealed record BoostingPlan(BoostingLoss Loss, FeatureBins[] Features, int Rows, int[] Validation)
{
    private const int MaxRowsWithoutStopping = 10_000;
    private const int SampleRows = 200_000;
    private const int ValuesPerRound = 800_000;

    /// <summary>The largest hessian has at least 36 bits of precision. At this weight ratio, a typical row keeps 12.</summary>
    private const double MaxWeightRatio = 1e7;

    public long HistogramBytes => Features.Sum(feature => (feature.Count + 2L) * BinSums.Bytes);

    public static bool StopsEarly(bool? setting, long rows) => setting ?? rows > MaxRowsWithoutStopping;

    /// <summary>Draws the validation rows and finds the bins, with scikit-learn's random numbers.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="categories">For each feature the number of its categories, or null if it is a number.</param>
    /// <param name="order">The rows in the order that scikit-learn would get them in; null for that of the table.</param>
    /// <param name="read">Runs a pass over the table.</param>
    public static async Task<BoostingPlan> MakeAsync(
        BoostingSettings settings, int?[] categories, int[]? order, Func<ColumnsPass, Task<ColumnPieces>> read)
    {
        var columns = await read(new TargetColumnsPass()).ConfigureAwait(false);
        var (target, weights) = (columns.Join(0), columns.Width > 1 ? columns.Join(1) : null);
        var seed = (uint)new MersenneTwister(settings.RandomState).NextBelow(uint.MaxValue);
        var (train, validation) = Split(settings, order ?? [.. Enumerable.Range(0, target.Length)], target, seed);
        if (weights is not null)
            CheckWeights(weights, train, validation);
        var sample = train.Length > SampleRows ? Draw(train, weights, new MersenneTwister(seed)) : [.. train];
        Array.Sort(sample);
        Array.Sort(validation);
        var loss = BoostingLoss.Fit(settings.IsClassifier, target, weights, train);

        // A drawn sample reflects the weights already.
        var sampleWeights = weights is null || train.Length > SampleRows ? null : Array.ConvertAll(sample, row => weights[row]);
        var features = Array.ConvertAll(categories, count => FeatureBins.PagesOf(count ?? 0));
        foreach (var some in Enumerable.Range(0, features.Length).Where(i => categories[i] is null).Chunk(ValuesPerRound / sample.Length))
        {
            var values = await read(new SampleColumnsPass(some, sample)).ConfigureAwait(false);
            var found = Workers.Compute(some.Length, i =>
            {
                var buffer = ArrayPool<double>.Shared.Rent(sample.Length);
                var bins = FeatureBins.OfNumbers(new(values.Join(i, buffer), 0, sample.Length), sampleWeights, settings.MaxBins);
                ArrayPool<double>.Shared.Return(buffer);
                return bins;
            });
            foreach (var (feature, bins) in some.Zip(found))
                features[feature] = [bins];
        }
        var all = features.SelectMany((pages, column) => pages.Select(bins => bins with { Column = column }));
        return new BoostingPlan(loss, [.. all], train.Length, validation);
    }

    private static RowSplit Split(BoostingSettings settings, int[] rows, double[] target, uint seed)
    {
        if (!StopsEarly(settings.EarlyStopping, rows.Length))
            return new RowSplit(rows, []);
        var classes = settings.IsClassifier ? Array.ConvertAll(rows, row => (int)target[row]) : null;
        if (classes?.CountBy(number => number).FirstOrDefault(count => count.Value == 1) is { Value: 1 } single)
            throw new SingleRowException(single.Key);
        try
        {
            var (train, test) = Splits.TrainTest(rows.Length, seed, settings.ValidationFraction, classes: classes);
            return new RowSplit(Array.ConvertAll(train, place => rows[place]), Array.ConvertAll(test, place => rows[place]));
        }
        catch (ArgumentException e)
        {
            throw new InvalidOperationException(
                $"Early stopping needs rows {(classes is null ? "" : "of each class ")}both to train on and to validate with, and there "
                + "are too few. Set EarlyStopping to false.",
                e);
        }
    }

    private static void CheckWeights(double[] weights, int[] train, int[] validation)
    {
        if (train.All(row => weights[row] == 0) || (validation.Length > 0 && validation.All(row => weights[row] == 0)))
            throw new InvalidOperationException("Too few rows have a weight to set some aside for validation. Set EarlyStopping to false.");

        // Rows far below a leaf's minimum hessian have no effect at any precision.
        var least = weights.Max() / MaxWeightRatio;
        if (least > BinSearch.MinHessian && weights.Count(weight => weight > 0 && weight < least) > weights.Count(w => w >= least))
        {
            throw new InvalidOperationException(
                "The largest weight is more than 10 million times the median, which gradient boosting cannot resolve. Cap the weights.");
        }
    }

    // NumPy's choice(), with replacement.
    private static int[] Draw(int[] rows, double[]? weights, MersenneTwister random)
    {
        if (weights is null)
            return [.. Enumerable.Range(0, SampleRows).Select(_ => rows[random.NextBelow(rows.Length)])];
        var total = 0.0;
        var ends = Array.ConvertAll(rows, row => total += weights[row]);
        var after = Comparer<double>.Create((end, drawn) => end / total <= drawn ? -1 : 1);
        return [.. Enumerable.Range(0, SampleRows).Select(_ => rows[~Array.BinarySearch(ends, random.NextDouble(), after)])];
    }
}

/// <summary>Thrown when early stopping cannot divide a class, because it has one row.</summary>
internal sealed class SingleRowException(int number) : InvalidOperationException($"Class {number} has one row. Set EarlyStopping to false.")
{
    public int Number => number;
}
