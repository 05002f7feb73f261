using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Finds the scales of a wide problem from all rows, since L-BFGS depends on them more than Newton's method. This pass finds the moments of
/// the sparse features and the typical magnitude of each dense column. A second one finds the dense columns' moments without outliers:
/// scaled by a single 999999999, a column would look constant, and the method would stop without using it.
/// </summary>
internal sealed record WideScalePass(LinearProblem Problem, WeightedRange Range) : Pass<LinearClassifier, WideScalePass.Sums>
{
    private const int OutlierBits = 8;

    private ProductGrid Grid => ProductGrid.For(Range.SparseBound * Math.Max(1, Range.SparseBound), Problem.Rows);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    protected override Sums ComputeBlock(FeatureBlock block)
    {
        block = WeightedRange.CountedRows(block);
        var sums = new Sums(new long[block.Columns.Length], new long[block.Columns.Length], []);
        foreach (var (i, column) in block.Columns.Index())
        {
            var (exponents, count) = (0L, 0L);
            foreach (var bits in MemoryMarshal.Cast<double, long>(column.AsSpan()))
            {
                var exponent = (bits >> 52 & 0x7FF) - 1023;
                (exponents, count) = (exponents + (exponent & ~(exponent >> 63)), count + (bits << 1 == 0 ? 0 : 1));
            }

            (sums.Exponents[i], sums.Counts[i]) = (exponents, count);
        }
        if (block.Sparse is not { } sparse)
            return sums;
        double[] ones = [.. Enumerable.Repeat(1.0, block.Rows)];
        var squares = sparse with { Values = Array.ConvertAll(sparse.Values, value => value * value) };
        return sums with { Powers = [SparseSums.Of(sparse, ones, 1, Grid), SparseSums.Of(squares, ones, 1, Grid)] };
    }

    protected override TrainingStep<LinearClassifier> Next(Sums merged)
    {
        var (powers, unit) = (Array.ConvertAll(merged.Powers, sums => sums.Expand().Sums), Grid.Unit / Problem.Rows);
        var sparse = new ColumnScale[Range.SparseWidth];
        for (var i = 0; i < sparse.Length; i++)
        {
            var centre = Problem.FitIntercept ? powers[0][i] * unit : 0;
            sparse[i] = new ColumnScale(centre, 1, Range.SparseBound, Math.Max(0, powers[1][i] * unit - centre * centre));
        }
        var limits = merged.Exponents.Zip(merged.Counts, (sum, count) => Math.ScaleB(1, (int)(sum / Math.Max(1, count)) + OutlierBits));
        return new ClippedPass(Problem, Range.Counted.Columns, [.. limits], sparse);
    }

    /// <param name="Exponents">The sum of the positive exponents in each dense column.</param>
    /// <param name="Counts">The number of its values that are not zero.</param>
    /// <param name="Powers">The sums of the sparse features and of their squares, if there are any.</param>
    internal sealed record Sums(long[] Exponents, long[] Counts, SparseSums[] Powers) : Partial
    {
        public override Partial Merge(Partial other)
        {
            var more = (Sums)other;
            for (var i = 0; i < Counts.Length; i++)
                (Exponents[i], Counts[i]) = (Exponents[i] + more.Exponents[i], Counts[i] + more.Counts[i]);
            return this with { Powers = [.. Powers.Zip(more.Powers, (one, two) => one.Add(two))] };
        }
    }

    private sealed record ClippedPass(LinearProblem Problem, ColumnRange[] Ranges, double[] Limits, ColumnScale[] Sparse)
        : Pass<LinearClassifier, TableSums>
    {
        private SliceFormat[] Formats => Array.ConvertAll(Ranges, range => SliceFormat.For(range with { LowestBit = int.MinValue }));

        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            block = WeightedRange.CountedRows(block);
            var clipped = block.Columns.Zip(Limits, (column, limit) =>
                Lanes.Largest(column) <= limit ? column : Array.ConvertAll(column, value => Math.Clamp(value, -limit, limit)));
            return ColumnMoments.Compute(block with { Columns = [.. clipped] }, Formats);
        }

        protected override TrainingStep<LinearClassifier> Next(TableSums merged)
        {
            var moments = ColumnMoments.From(merged, Formats);
            var dense = Ranges.Select((range, i) => ColumnScale.For(range, moments[i], Problem.FitIntercept, double.PositiveInfinity));
            var problem = Problem with { Columns = [.. dense, .. Sparse], SparseWidth = Sparse.Length };

            // On the grid of such an outlier, too few bits of the other values are left.
            var far = Ranges.Select((range, i) => Math.Max(-range.Smallest, range.Largest) > 1e8 * Limits[i]).ToList().IndexOf(true);
            if (far >= 0)
            {
                throw new InvalidOperationException(
                    $"A column ranges from {Ranges[far].Smallest} to {Ranges[far].Largest}, over ten billion times its typical values. "
                    + "Remove the outliers, or declare them as missing values.");
            }
            return QuasiNewtonPass.From(problem, new double[problem.Coefficients], CurvatureEstimate.Guess(problem), 1);
        }
    }
}
