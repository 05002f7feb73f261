using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The statistics needed to sum a column's values exactly. Ranges of parts of a column merge in any order.</summary>
/// <param name="Smallest">The smallest number; positive infinity if there is none.</param>
/// <param name="Largest">The largest number; negative infinity if there is none.</param>
/// <param name="LowestBit">
/// Every number is a multiple of two to this power; <see cref="int.MaxValue"/> if all are zero. The search stops once the bit is so low
/// that <see cref="SliceFormat"/> needs all slices.
/// </param>
/// <param name="Missing">How many values are missing (not a number).</param>
/// <param name="FirstMissing">Number of the first row without a value; <see cref="long.MaxValue"/> if no value is missing.</param>
/// <param name="FirstInfinite">Number of the first row with an infinite value; <see cref="long.MaxValue"/> if there is none.</param>
internal readonly record struct ColumnRange(
    double Smallest, double Largest, int LowestBit, long Missing, long FirstMissing, long FirstInfinite)
{
    /// <summary>The range of no values.</summary>
    public static ColumnRange Empty { get; } =
        new(double.PositiveInfinity, double.NegativeInfinity, int.MaxValue, 0, long.MaxValue, long.MaxValue);

    /// <summary>The range of a column of ones.</summary>
    public static ColumnRange One { get; } = new(1, 1, 0, 0, long.MaxValue, long.MaxValue);

    /// <summary>Whether the column holds only integers.</summary>
    public bool IsInteger => LowestBit >= 0;

    /// <summary>The range from minus to plus a bound, for values computed during training.</summary>
    public static ColumnRange Within(double bound) => new(-bound, bound, int.MinValue, 0, long.MaxValue, long.MaxValue);

    /// <summary>Finds the range of the values in rows <paramref name="firstRow"/> and following.</summary>
    public static ColumnRange Of(ReadOnlySpan<double> values, long firstRow)
    {
        var range = BoundsOf(values, firstRow);
        return range with { LowestBit = FindLowestBit(values, Math.Max(Math.Abs(range.Smallest), Math.Abs(range.Largest))) };
    }

    /// <summary>Like <see cref="Of"/>, but faster: it assumes that the values need all bits.</summary>
    public static ColumnRange BoundsOf(ReadOnlySpan<double> values, long firstRow)
    {
        var range = Empty with { LowestBit = int.MinValue };
        // Fast path for columns without missing or infinite values.
        if (FindExtremes(values) is { } extremes)
        {
            range = range with { Smallest = extremes.Smallest, Largest = extremes.Largest };
        }
        else
        {
            for (var row = 0; row < values.Length; row++)
                range = range.Merge(OfOne(values[row], firstRow + row));
        }
        return range;
    }

    public ColumnRange Merge(ColumnRange other) => new(
        Math.Min(Smallest, other.Smallest),
        Math.Max(Largest, other.Largest),
        Math.Min(LowestBit, other.LowestBit),
        Missing + other.Missing,
        Math.Min(FirstMissing, other.FirstMissing),
        Math.Min(FirstInfinite, other.FirstInfinite));

    private static ColumnRange OfOne(double value, long row) =>
        double.IsFinite(value) ? Empty with { Smallest = value, Largest = value }
        : double.IsNaN(value) ? Empty with { Missing = 1, FirstMissing = row }
        : Empty with { FirstInfinite = row };

    // Null if a value is missing or infinite.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static (double Smallest, double Largest)? FindExtremes(ReadOnlySpan<double> values)
    {
        var (smallest, largest) = (Vector.Create(double.PositiveInfinity), Vector.Create(double.NegativeInfinity));
        // x - x is zero for finite x and NaN otherwise. NaN propagates through the sum.
        var zeros = Vector<double>.Zero;
        var row = 0;
        for (; row <= values.Length - Vector<double>.Count; row += Vector<double>.Count)
        {
            var some = Vector.Create(values[row..]);
            smallest = Vector.MinNative(smallest, some);
            largest = Vector.MaxNative(largest, some);
            zeros += some - some;
        }

        var (low, high, zero) = (double.PositiveInfinity, double.NegativeInfinity, Vector.Sum(zeros));
        for (; row < values.Length; row++)
        {
            (low, high) = (Math.Min(low, values[row]), Math.Max(high, values[row]));
            zero += values[row] - values[row];
        }
        if (zero != 0)
            return null;
        for (var lane = 0; lane < Vector<double>.Count; lane++)
            (low, high) = (Math.Min(low, smallest[lane]), Math.Max(high, largest[lane]));
        // Processors disagree on the minimum of -0 and +0. Adding zero normalizes both to +0.
        return (low + 0.0, high + 0.0);
    }

    private static int FindLowestBit(ReadOnlySpan<double> values, double magnitude)
    {
        if (magnitude == 0 || !double.IsFinite(magnitude))
            return int.MaxValue;
        var (lowest, enough) = (int.MaxValue, Math.Min(-1, Math.ILogB(magnitude) - 3 * SliceFormat.FurtherBits));
        foreach (var value in values)
        {
            if (value == 0 || !double.IsFinite(value))
                continue;
            lowest = Math.Min(lowest, LowestBitOf(value));
            if (lowest <= enough)
                break;
        }
        return lowest;
    }

    private static int LowestBitOf(double value)
    {
        var bits = BitConverter.DoubleToUInt64Bits(value);
        var exponent = (int)(bits >> 52 & 0x7FF);
        var fraction = bits & 0xFFFFFFFFFFFFF;
        return exponent == 0
            ? BitOperations.TrailingZeroCount(fraction) - 1074
            : BitOperations.TrailingZeroCount(fraction | 1UL << 52) + exponent - 1075;
    }
}
