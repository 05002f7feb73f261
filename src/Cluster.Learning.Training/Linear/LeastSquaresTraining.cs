using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>Ordinary least squares, with the coefficients of scikit-learn's <c>LinearRegression</c>.</summary>
/// <remarks>
/// Where columns depend on each other (one-hot columns do), the coefficients with the smallest sum of squares are taken, as scikit-learn
/// does. See <see cref="LeastSquaresTraining"/> for the method and its limits.
/// </remarks>
internal sealed record LinearRegressionTrainer
{
    /// <summary>Whether to fit an intercept. Without one, predictions go through zero.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearModel> Start() => new LeastSquaresTraining(0, FitIntercept).Start();
}

/// <summary>Least squares with a penalty on the squares of the coefficients, as scikit-learn's <c>Ridge</c>.</summary>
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
    /// <summary>The most columns. Sums of their products take up to 0.35 GB for each block that is worked on.</summary>
    public const int MostColumns = 2000;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearModel> Start() =>
        double.IsFinite(Alpha) && Alpha >= 0
            ? new RangePass(this)
            : throw new InvalidOperationException($"Alpha is {Alpha}; it must be 0 or a positive number.");

    private sealed record RangePass(LeastSquaresTraining Options) : Pass<LinearModel, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<LinearModel> Next(TableRange merged)
        {
            merged.CheckAll();
            if (merged.Columns.Length > MostColumns)
                throw new InvalidOperationException(
                    $"The table has {merged.Columns.Length} columns; least squares takes at most {MostColumns}.");
            // A column of ones first: its products are the sums of the columns.
            return new ProductPass(
                Options,
                merged.Rows,
                [
                    SliceFormat.For(ColumnRange.One),
                    .. merged.Columns.Select(range => SliceFormat.For(range)),
                    SliceFormat.For(merged.Target),
                ]);
        }
    }

    private sealed record ProductPass(LeastSquaresTraining Options, long Rows, SliceFormat[] Formats) : Pass<LinearModel, TableSums>
    {
        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            var slices = new SlicedColumns(Formats);
            var products = new ProductSums(slices, slices);
            var ones = Enumerable.Repeat(1.0, Math.Min(block.Rows, SlicedColumns.Rows)).ToArray();
            for (var start = 0; start < block.Rows; start += SlicedColumns.Rows)
            {
                var count = Math.Min(SlicedColumns.Rows, block.Rows - start);
                slices.Set(0, ones.AsSpan(0, count));
                for (var column = 0; column < block.Columns.Length; column++)
                    slices.Set(column + 1, block.Columns[column].AsSpan(start, count));
                slices.Set(Formats.Length - 1, block.Target.AsSpan(start, count));
                products.Add();
            }
            return new TableSums(products.ToArray());
        }

        protected override TrainingStep<LinearModel> Next(TableSums merged)
        {
            var (features, target) = (Formats.Length - 2, Formats.Length - 1);
            var sums = new BigInteger[Formats.Length];
            // The ones are cut into slices, too: a one is 2^(-unit).
            for (var column = 1; column <= target; column++)
                sums[column] = Product(merged, 0, column) >> -Formats[0].Unit;

            var matrix = new DoubleDoubleMatrix(features);
            var right = new DoubleDouble[features];
            for (var i = 0; i < features; i++)
            {
                for (var j = i; j < features; j++)
                    matrix[i, j] = matrix[j, i] = DoubleDouble.From(Centred(merged, sums, i + 1, j + 1));
                matrix[i, i] += DoubleDouble.Scale(
                    (DoubleDouble)Options.Alpha * (Options.FitIntercept ? Rows : 1), -2 * Formats[i + 1].Unit);
                right[i] = DoubleDouble.From(Centred(merged, sums, i + 1, target));
            }

            var units = Formats[1..target].Select(format => format.Unit - Formats[target].Unit).ToArray();
            var coefficients = LeastSquares.Solve(matrix, right, units);
            DoubleDouble intercept = 0;
            if (Options.FitIntercept)
            {
                intercept = DoubleDouble.From(sums[target], Formats[target].Unit);
                for (var i = 0; i < features; i++)
                    intercept -= coefficients[i] * DoubleDouble.From(sums[i + 1], Formats[i + 1].Unit);
                intercept /= Rows;
            }
            return new Trained<LinearModel>(new LinearModel([.. coefficients.Select(value => value.High)], intercept.High));
        }

        // With an intercept, the sum of the products of both columns' distances from their means, times the number of rows: in integers, so
        // that nothing cancels.
        private BigInteger Centred(TableSums merged, BigInteger[] sums, int one, int other)
        {
            var product = Product(merged, one, other);
            return Options.FitIntercept ? product * Rows - sums[one] * sums[other] : product;
        }

        private BigInteger Product(TableSums merged, int one, int other) =>
            merged.Sums[ProductSums.SymmetricIndex(Formats.Length, one, other)].ToBigInteger();
    }
}
