using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>Squared Euclidean distances. A row gets the same bits wherever it lies, and whatever the processor's vectors.</summary>
/// <remarks>These square differences. Expanding them into dot products would lose all digits on columns such as timestamps.</remarks>
internal static class Distances
{
    public static double Between(double[] one, double[] other)
    {
        var sum = 0.0;
        for (var i = 0; i < one.Length; i++)
            sum = Math.FusedMultiplyAdd(one[i] - other[i], one[i] - other[i], sum);
        return sum;
    }

    /// <summary>Measures from a point to the rows from <paramref name="start"/> on, as many as there are results.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void To(double[] point, double[][] columns, int start, Span<double> results)
    {
        var (row, lanes) = (0, Vector<double>.Count);
        for (; row <= results.Length - 4 * lanes; row += 4 * lanes)
        {
            Vector<double> s0 = default, s1 = default, s2 = default, s3 = default;
            for (var column = 0; column < columns.Length; column++)
            {
                ref var values = ref MemoryMarshal.GetReference(new ReadOnlySpan<double>(columns[column], start + row, 4 * lanes));
                var center = Vector.Create(point[column]);
                s0 = AddSquare(s0, center - Vector.LoadUnsafe(ref values));
                s1 = AddSquare(s1, center - Vector.LoadUnsafe(ref values, (nuint)lanes));
                s2 = AddSquare(s2, center - Vector.LoadUnsafe(ref values, (nuint)(2 * lanes)));
                s3 = AddSquare(s3, center - Vector.LoadUnsafe(ref values, (nuint)(3 * lanes)));
            }
            s0.CopyTo(results[row..]);
            s1.CopyTo(results[(row + lanes)..]);
            s2.CopyTo(results[(row + 2 * lanes)..]);
            s3.CopyTo(results[(row + 3 * lanes)..]);
        }
        for (; row < results.Length; row++)
        {
            var sum = 0.0;
            for (var column = 0; column < columns.Length; column++)
            {
                var difference = point[column] - columns[column][start + row];
                sum = Math.FusedMultiplyAdd(difference, difference, sum);
            }
            results[row] = sum;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<double> AddSquare(Vector<double> sum, Vector<double> value) => Vector.FusedMultiplyAdd(value, value, sum);
}

/// <summary>The two nearest centers of a few rows at a time. Of equally near centers, the first one wins.</summary>
internal sealed class NearestCenters
{
    /// <summary>Few enough to stay in the processor's first cache while all centers are tried.</summary>
    public const int Rows = 128;

    private readonly double[] _distances = new double[Rows];

    public long[] Labels { get; } = new long[Rows];

    /// <summary>The squared distance to the nearest center.</summary>
    public double[] First { get; } = new double[Rows];

    /// <summary>The squared distance to the next one; infinite if there is none.</summary>
    public double[] Second { get; } = new double[Rows];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Find(double[][] centers, double[][] columns, int start, int rows)
    {
        Array.Fill(First, double.PositiveInfinity);
        Array.Fill(Second, double.PositiveInfinity);
        for (var label = 0; label < centers.Length; label++)
        {
            Distances.To(centers[label], columns, start, _distances.AsSpan(0, rows));
            for (var row = 0; row < rows; row += Vector<double>.Count)
            {
                var distance = new Vector<double>(_distances, row);
                var first = new Vector<double>(First, row);
                Vector.ConditionalSelect(Vector.LessThan(distance, first), new Vector<long>(label), new(Labels, row)).CopyTo(Labels, row);
                Vector.MinNative(new Vector<double>(Second, row), Vector.MaxNative(first, distance)).CopyTo(Second, row);
                Vector.MinNative(first, distance).CopyTo(First, row);
            }
        }
    }
}
