using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Mean and variance of a column, rounded once from exact sums. Missing values do not count.</summary>
/// <param name="Count">How many values the column has.</param>
/// <param name="Mean">Their mean; 0 if there are none.</param>
/// <param name="Variance">The mean of the squared distances from the mean.</param>
internal readonly record struct ColumnMoments(long Count, double Mean, double Variance)
{
    private const int Sums = 3;

    private static readonly SliceFormat One = SliceFormat.For(ColumnRange.One);

    /// <summary>Computes the sums of a block from which <see cref="From(TableSums, SliceFormat[])"/> makes the moments.</summary>
    /// <param name="block">The block.</param>
    /// <param name="formats">The slice format of each column of the whole table.</param>
    /// <param name="sample">One group of rows in this many is used.</param>
    public static TableSums Compute(FeatureBlock block, SliceFormat[] formats, int sample = 1)
    {
        var sums = new ExactSum[Sums * formats.Length];
        (int Start, int Rows)[] groups = [.. block.Groups(sample)];
        for (var column = 0; column < formats.Length; column++)
            Add(block.Columns[column], groups, formats[column], sums.AsSpan(Sums * column, Sums));
        return new TableSums(sums);
    }

    /// <summary>The moments of each column from the merged sums of all blocks.</summary>
    public static ColumnMoments[] From(TableSums merged, SliceFormat[] formats) =>
        [.. formats.Select((format, column) => From(merged.Sums.AsSpan(Sums * column, Sums), format))];

    // The number of values, their sum and the sum of their squares.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Add(double[] column, (int Start, int Rows)[] groups, SliceFormat format, Span<ExactSum> sums)
    {
        var slices = new SlicedColumns([One, format]);
        var products = new ProductSums(slices, slices);
        Span<double> present = stackalloc double[SlicedColumns.Rows];
        Span<double> numbers = stackalloc double[SlicedColumns.Rows];
        var ones = 0;
        foreach (var (start, count) in groups)
        {
            var values = column.AsSpan(start, count);
            var hasMissing = double.IsNaN(Lanes.Largest(values));
            if (hasMissing || ones != count)
            {
                for (var row = 0; row < count; row++)
                    (present[row], numbers[row]) = double.IsNaN(values[row]) ? (0, 0) : (1, values[row]);
                slices.Set(0, present[..count]);
                ones = hasMissing ? 0 : count;
            }

            slices.Set(1, hasMissing ? numbers[..count] : values);
            products.Add();
        }
        products.ToArray().CopyTo(sums);
    }

    private static ColumnMoments From(ReadOnlySpan<ExactSum> sums, SliceFormat format)
    {
        // The value 1 is stored as 2^(-unit) in its slice.
        var count = sums[0].ToBigInteger() >> -2 * One.Unit;
        if (count.IsZero)
            return default;
        var sum = sums[1].ToBigInteger() >> -One.Unit;
        var distances = count * sums[2].ToBigInteger() - sum * sum;
        return new ColumnMoments(
            (long)count,
            (DoubleDouble.From(sum, format.Unit) / DoubleDouble.From(count)).High,
            (DoubleDouble.From(distances, 2 * format.Unit) / DoubleDouble.From(count * count)).High);
    }
}
