using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>Ordinary least squares, with the coefficients of scikit-learn's <c>LinearRegression</c>.</summary>
/// <remarks>
/// If columns are linearly dependent, as one-hot columns are, the minimum-norm solution is used, as in scikit-learn. See
/// <see cref="LeastSquaresTraining"/> for the method and its limits.
/// </remarks>
internal sealed record LinearRegressionTrainer
{
    /// <summary>Whether to fit an intercept. Without one, predictions go through zero.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearModel> Start() => new LeastSquaresTraining(0, FitIntercept).Start();
}

/// <summary>Least squares with an L2 penalty, like scikit-learn's <c>Ridge</c>.</summary>
internal sealed record RidgeTrainer
{
    /// <summary>Strength of the penalty. Larger values give smaller coefficients.</summary>
    public double Alpha { get; init; } = 1;

    /// <summary>Whether to fit an intercept, which has no penalty.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearModel> Start() => new LeastSquaresTraining(Alpha, FitIntercept).Start();
}

/// <summary>
/// Trains linear models in two passes: one for the columns' ranges, one for the exact sums of all products of two columns, from which the
/// driver solves.
/// </summary>
/// <param name="Alpha">Strength of the penalty; 0 for none.</param>
/// <param name="FitIntercept">Whether there is an intercept.</param>
internal sealed record LeastSquaresTraining(double Alpha, bool FitIntercept)
{
    /// <summary>The column limit. The sums of products take up to 0.35 GB for each block in progress.</summary>
    public const int MaxColumns = 2000;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearModel> Start() =>
        double.IsFinite(Alpha) && Alpha >= 0
            ? new RangePass(this)
            : throw new InvalidOperationException($"Alpha is {Alpha}; it must be 0 or a positive number.");

    private sealed record RangePass(LeastSquaresTraining Options) : Pass<LinearModel, WeightedRange>
    {
        protected override WeightedRange ComputeBlock(FeatureBlock block) => WeightedRange.Of(block);

        protected override TrainingStep<LinearModel> Next(WeightedRange merged)
        {
            merged.Check();
            if (merged.All.Columns.Length > MaxColumns)
            {
                throw new InvalidOperationException(
                    $"The table has {merged.All.Columns.Length} columns; least squares takes at most {MaxColumns}.");
            }
            // A column of ones first: its products are the sums of the columns.
            ColumnRange[] ranges = [ColumnRange.One, .. merged.Counted.Columns, merged.Counted.Target];
            if (merged.Heaviest is not { } heaviest)
                return new ProductPass(Options, Array.ConvertAll(ranges, range => SliceFormat.For(range)), null);

            // Multiplying rows by the square roots of their weights rounds, so a constant column would vary unless shifted to zero.
            double[] origins = [0, .. ranges[1..].Select(range => Options.FitIntercept ? Math.Clamp(0, range.Smallest, range.Largest) : 0)];
            var bounds = ranges.Zip(origins, (range, at) => Math.Max(range.Largest - at, at - range.Smallest) * Math.Sqrt(heaviest));
            return bounds.ToList() is var all && all.TrueForAll(double.IsFinite)
                ? new ProductPass(Options, [.. all.Select(bound => SliceFormat.For(ColumnRange.Within(bound)))], origins)
                : throw new InvalidOperationException("The weighted values are too large to be summed. Scale the weights down.");
        }
    }

    /// <param name="Options">The settings.</param>
    /// <param name="Formats">The slice formats of the column of ones, the features and the target.</param>
    /// <param name="Origins">The offset subtracted from each of these columns; null if the table has no weights.</param>
    private sealed record ProductPass(LeastSquaresTraining Options, SliceFormat[] Formats, double[]? Origins) : Pass<LinearModel, TableSums>
    {
        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            block = WeightedRange.CountedRows(block);
            var slices = new SlicedColumns(Formats);
            var products = new ProductSums(slices, slices);
            var (roots, shifted) = (Enumerable.Repeat(1.0, SlicedColumns.Rows).ToArray(), new double[SlicedColumns.Rows]);
            for (var start = 0; start < block.Rows; start += SlicedColumns.Rows)
            {
                var count = Math.Min(SlicedColumns.Rows, block.Rows - start);
                for (var row = 0; row < count && block.Weights is { } weights; row++)
                    roots[row] = Math.Sqrt(weights[start + row]);
                slices.Set(0, roots.AsSpan(0, count));
                for (var column = 1; column < Formats.Length; column++)
                {
                    var values = (column > block.Columns.Length ? block.Target : block.Columns[column - 1]).AsSpan(start, count);
                    if (Origins is null)
                    {
                        slices.Set(column, values);
                        continue;
                    }
                    Lanes.Shift(values, Origins[column], 1, shifted);
                    slices.Set(column, shifted.AsSpan(0, count), roots);
                }
                products.Add();
            }
            return new TableSums(products.ToArray());
        }

        protected override TrainingStep<LinearModel> Next(TableSums merged)
        {
            var (features, target) = (Formats.Length - 2, Formats.Length - 1);
            // Without weights, 1 is stored as 2^(-unit) in its slice. Dividing by that leaves the row count and the column sums.
            var (shift, unit) = Origins is null ? (-Formats[0].Unit, 0) : (0, Formats[0].Unit);
            var sums = new BigInteger[Formats.Length];
            for (var column = 0; column <= target; column++)
                sums[column] = Product(merged, 0, column) >> (column == 0 ? 2 * shift : shift);
            var weight = DoubleDouble.From(sums[0]);

            var matrix = new DoubleDoubleMatrix(features);
            var right = new DoubleDouble[features];
            for (var i = 0; i < features; i++)
            {
                for (var j = i; j < features; j++)
                    matrix[i, j] = matrix[j, i] = DoubleDouble.From(Centred(merged, sums, i + 1, j + 1));
                matrix[i, i] += DoubleDouble.Scale(
                    (DoubleDouble)Options.Alpha * (Options.FitIntercept ? weight : 1), -2 * Formats[i + 1].Unit);
                right[i] = DoubleDouble.From(Centred(merged, sums, i + 1, target));
            }

            var units = Formats[1..target].Select(format => format.Unit - Formats[target].Unit).ToArray();
            var coefficients = LeastSquares.Solve(matrix, right, units, Origins is null ? 50 : 36);
            DoubleDouble intercept = 0;
            if (Options.FitIntercept)
            {
                intercept = Total(target);
                for (var i = 0; i < features; i++)
                    intercept -= coefficients[i] * Total(i + 1);
                intercept /= weight;
            }
            return new Trained<LinearModel>(new LinearModel([.. coefficients.Select(value => value.High)], intercept.High));

            DoubleDouble Total(int i) => DoubleDouble.From(sums[i], Formats[i].Unit - unit) + weight * (Origins?[i] ?? 0);
        }

        // With an intercept, returns the sum of products of the two centered columns, times the total weight. Integer arithmetic avoids
        // cancellation errors.
        private BigInteger Centred(TableSums merged, BigInteger[] sums, int one, int other)
        {
            var product = Product(merged, one, other);
            return Options.FitIntercept ? product * sums[0] - sums[one] * sums[other] : product;
        }

        private BigInteger Product(TableSums merged, int one, int other) =>
            merged.Sums[ProductSums.SymmetricIndex(Formats.Length, one, other)].ToBigInteger();
    }
}
