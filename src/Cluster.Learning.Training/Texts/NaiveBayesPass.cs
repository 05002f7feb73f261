using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Trains scikit-learn's <c>MultinomialNB</c>: this pass finds the ranges, and a second one sums each feature by class. The logarithms of
/// the frequencies are the coefficients of a linear classifier.
/// </summary>
/// <param name="Alpha">The additive smoothing parameter; positive.</param>
/// <param name="FitPrior">Whether frequent classes are more probable.</param>
internal sealed record NaiveBayesPass(double Alpha = 1, bool FitPrior = true) : Pass<LinearClassifier, TableRange>
{
    /// <summary>Values are summed as integers of this many bits, which leaves room in 128 bits for 2^39 rows.</summary>
    private const int Bits = 88;

    // Two more columns: the range of all sparse features, and that of the weights.
    protected override TableRange ComputeBlock(FeatureBlock block)
    {
        var range = TableRange.Of(block);
        var sparse = ColumnRange.Of(block.Sparse?.Values is [_, ..] values ? values : [0], 0);
        return range with { Columns = [.. range.Columns, sparse, ColumnRange.Of(block.Weights ?? [1], 0)] };
    }

    protected override TrainingStep<LinearClassifier> Next(TableRange merged)
    {
        merged.CheckAll();
        if (Array.FindIndex(merged.Columns, range => range.Smallest < 0) is var negative and >= 0)
            throw new NegativeFeatureException(negative);
        var exponents = Array.ConvertAll(merged.Columns, range => range.Largest > 0 ? Math.ILogB(range.Largest) + 1 : 0);
        return new SumPass(this, Array.ConvertAll(exponents[..^1], exponent => Bits - exponent - exponents[^1]), Bits - exponents[^1]);
    }

    /// <param name="Options">The settings.</param>
    /// <param name="Shifts">The power of two that makes integers of each weighted column. The last is that of all sparse features.</param>
    /// <param name="WeightShift">The same for the weights.</param>
    private sealed record SumPass(NaiveBayesPass Options, int[] Shifts, int WeightShift) : Pass<LinearClassifier, ClassSums>
    {
        protected override ClassSums ComputeBlock(FeatureBlock block)
        {
            var sums = new ClassSums(block.Width, []);
            for (var row = 0; row < block.Rows; row++)
            {
                var (first, weight) = ((long)block.Target[row] * (block.Width + 1), block.Weights?[row] ?? 1);
                sums.Add(first + block.Width, Whole(weight, WeightShift));
                for (var column = 0; column < block.Columns.Length; column++)
                    sums.Add(first + column, Whole(weight * block.Columns[column][row], Shifts[column]));
                if (block.Sparse is not { } sparse)
                    continue;
                for (var i = sparse.Starts[row]; i < sparse.Starts[row + 1]; i++)
                    sums.Add(first + block.Columns.Length + sparse.Indices[i], Whole(weight * sparse.Values[i], Shifts[^1]));
            }
            return sums;

            static Int128 Whole(double value, int shift) => (Int128)Math.ScaleB(value, shift);
        }

        protected override TrainingStep<LinearClassifier> Next(ClassSums merged)
        {
            var width = merged.Width;
            if (width == 0)
                throw new InvalidOperationException("The table has no columns to learn from.");

            // A class whose rows all have the weight 0 is impossible.
            var weights = merged.Sums.Where(sum => sum.Key % (width + 1) == width && (sum.Value > 0 || !Options.FitPrior));
            int[] classes = [.. weights.Select(sum => (int)(sum.Key / (width + 1))).Order()];
            if (classes.Length < 2)
                throw new OneClassException(classes[0]);

            // Only the differences between classes matter, and they show which features indicate which class.
            var logs = Array.ConvertAll(classes, number => Logarithms(merged, number));
            for (var feature = 0; feature <= width; feature++)
            {
                var origin = logs.Length == 2 ? logs[0][feature] : logs.Sum(ofClass => ofClass[feature]) / logs.Length;
                foreach (var ofClass in logs)
                    ofClass[feature] -= origin;
            }
            var functions = Array.ConvertAll(logs, ofClass => new LinearModel(ofClass[..width], ofClass[width]));
            return new Trained<LinearClassifier>(classes.Length == 2
                ? new LinearClassifier(ClassifierLoss.Logistic, classes, functions[1..])
                : new LinearClassifier(ClassifierLoss.Softmax, classes, functions));
        }

        // The logarithm of each feature's frequency in a class, followed by that of the class's weight.
        private double[] Logarithms(ClassSums sums, long number)
        {
            var counts = new double[sums.Width];
            for (var feature = 0; feature < counts.Length; feature++)
                counts[feature] = Sum(feature, Shifts[Math.Min(feature, Shifts.Length - 1)]) + Options.Alpha;
            var total = Logarithm.Natural(counts.Sum());
            if (!double.IsFinite(total))
                throw new InvalidOperationException("The features are too large to be summed. Scale them down.");
            var prior = Options.FitPrior ? Logarithm.Natural(Sum(sums.Width, WeightShift)) : 0;
            return [.. counts.Select(count => Logarithm.Natural(count) - total), prior];

            double Sum(int feature, int shift) =>
                Math.ScaleB((double)sums.Sums.GetValueOrDefault(number * (sums.Width + 1) + feature), -shift);
        }
    }

    /// <summary>
    /// A matrix with a row per class: the sums of the features, then that of the weights. A block fills few of its cells.
    /// </summary>
    private sealed record ClassSums(int Width, Dictionary<long, Int128> Sums) : Partial
    {
        public void Add(long cell, Int128 value) => CollectionsMarshal.GetValueRefOrAddDefault(Sums, cell, out _) += value;

        public override Partial Merge(Partial other)
        {
            foreach (var (cell, value) in ((ClassSums)other).Sums)
                Add(cell, value);
            return this;
        }
    }
}

/// <summary>Thrown when a feature that must be a count is negative.</summary>
internal sealed class NegativeFeatureException(int feature) : Exception($"Feature {feature} has negative values.")
{
    public int Feature { get; } = feature;
}
