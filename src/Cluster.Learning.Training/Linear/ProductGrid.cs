using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// Rounds products to multiples of a power of two, so that they add up as integers, in any order. One fused multiply-add with
/// <paramref name="Offset"/> does the rounding, and leaves the integer in the lowest bits of its result.
/// </summary>
/// <param name="Offset">1.5 * 2^52 units.</param>
internal readonly record struct ProductGrid(double Offset)
{
    /// <summary>The value of the integer 1.</summary>
    public double Unit => Offset / (3L << 51);

    /// <summary>The finest grid on which <paramref name="count"/> products up to <paramref name="bound"/> add up within 64 bits.</summary>
    public static ProductGrid For(double bound, long count) => bound < 1e290
        ? new(Math.ScaleB(3L << 51, Math.Max(Math.ILogB(bound), -960) + 1 - Math.Min(50, 61 - (int)long.Log2(count))))
        : throw new ArithmeticException("The columns' values are too large for this training. Scale them down.");

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Round(double left, double right) =>
        BitConverter.DoubleToInt64Bits(Math.FusedMultiplyAdd(left, right, Offset)) - BitConverter.DoubleToInt64Bits(Offset);

    /// <summary>Sums values in grid units, capping each at a ceiling.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public long Sum(ReadOnlySpan<double> values, double ceiling)
    {
        var (lanes, offset, max) = (Vector<long>.Zero, Vector.Create(Offset), Vector.Create(ceiling));
        foreach (var some in MemoryMarshal.Cast<double, Vector<double>>(values))
            lanes += Vector.AsVectorInt64(Vector.MinNative(some, max) + offset) - Vector.AsVectorInt64(offset);
        var sum = Vector.Sum(lanes);
        foreach (var value in values[(values.Length & -Vector<double>.Count)..])
            sum += Round(Math.Min(value, ceiling), 1);
        return sum;
    }
}
