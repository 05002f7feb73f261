using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Cluster.Learning.Training;

/// <summary>Squared Euclidean distances. A row's result is bit-identical regardless of its position and the vector width.</summary>
/// <remarks>
/// Differences are squared directly, because expanding them into dot products would lose all precision on columns such as timestamps. Fused
/// multiply-add is avoided because a model's ONNX file cannot use it.
/// </remarks>
internal static class Distances
{
    public static double Between(double[] one, double[] other)
    {
        var sum = 0.0;
        for (var i = 0; i < one.Length; i++)
            sum += (one[i] - other[i]) * (one[i] - other[i]);
        return sum;
    }

    /// <summary>Fills the results with the squared distances from a point to the rows starting at <paramref name="start"/>.</summary>
    /// <remarks>
    /// A caller that measures the same rows from several points counts them in <paramref name="turn"/>. Each turn prefetches a quarter of
    /// the next rows, so that reading memory overlaps with the arithmetic.
    /// </remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static unsafe void To(double[] point, double[][] columns, int start, Span<double> results, int turn = 0)
    {
        var (row, step) = (0, 8 * Vector<double>.Count);
        nint ahead = (NearestCenters.Rows + (turn & 3) * 8) * sizeof(double);
        for (; row <= results.Length - step; row += step)
        {
            Vector<double> s0 = default, s1 = default, s2 = default, s3 = default, s4 = default, s5 = default, s6 = default, s7 = default;
            for (var column = 0; column < columns.Length; column++)
            {
                ref var values = ref MemoryMarshal.GetReference(new ReadOnlySpan<double>(columns[column], start + row, step));
                if (Sse.IsSupported)
                    Sse.Prefetch0((byte*)Unsafe.AsPointer(ref values) + ahead);
                var center = Vector.Create(point[column]);
                s0 = AddSquare(s0, center, ref values, 0);
                s1 = AddSquare(s1, center, ref values, 1);
                s2 = AddSquare(s2, center, ref values, 2);
                s3 = AddSquare(s3, center, ref values, 3);
                s4 = AddSquare(s4, center, ref values, 4);
                s5 = AddSquare(s5, center, ref values, 5);
                s6 = AddSquare(s6, center, ref values, 6);
                s7 = AddSquare(s7, center, ref values, 7);
            }
            var sums = MemoryMarshal.Cast<double, Vector<double>>(results.Slice(row, step));
            (sums[0], sums[1], sums[2], sums[3], sums[4], sums[5], sums[6], sums[7]) = (s0, s1, s2, s3, s4, s5, s6, s7);
        }
        for (; row < results.Length; row++)
        {
            var sum = 0.0;
            for (var column = 0; column < columns.Length; column++)
            {
                var difference = point[column] - columns[column][start + row];
                sum += difference * difference;
            }
            results[row] = sum;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void TakeRoots(Span<double> squares)
    {
        foreach (ref var some in MemoryMarshal.Cast<double, Vector<double>>(squares))
            some = Vector.SquareRoot(some);
        foreach (ref var square in squares[^(squares.Length % Vector<double>.Count)..])
            square = Math.Sqrt(square);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<double> AddSquare(Vector<double> sum, Vector<double> center, ref double values, int vector)
    {
        var difference = center - Vector.LoadUnsafe(ref values, (nuint)(vector * Vector<double>.Count));
        return sum + difference * difference;
    }
}

/// <summary>Finds the nearest centers for a few rows at a time. Ties go to the first center.</summary>
internal sealed class NearestCenters
{
    /// <summary>Small enough to stay in the L1 cache while all centers are tried.</summary>
    public const int Rows = 64;

    private readonly double[] _distances = new double[Rows];

    public long[] Labels { get; } = new long[Rows];

    /// <summary>The squared distance to the nearest center.</summary>
    public double[] Squares { get; } = new double[Rows];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Find(double[][] centers, double[][] columns, int start, int rows)
    {
        Array.Fill(Squares, double.PositiveInfinity);
        var distances = MemoryMarshal.Cast<double, Vector<double>>(_distances.AsSpan(0, Rows));
        var first = MemoryMarshal.Cast<double, Vector<double>>(Squares.AsSpan(0, Rows));
        var labels = MemoryMarshal.Cast<long, Vector<long>>(Labels.AsSpan(0, Rows));
        for (var label = 0; label < centers.Length; label++)
        {
            Distances.To(centers[label], columns, start, _distances.AsSpan(0, rows), label);
            var number = new Vector<long>(label);
            for (var i = 0; i < distances.Length; i++)
            {
                var (distance, least) = (distances[i], first[i]);
                labels[i] = Vector.ConditionalSelect(Vector.LessThan(distance, least), number, labels[i]);
                first[i] = Vector.MinNative(least, distance);
            }
        }
    }
}
