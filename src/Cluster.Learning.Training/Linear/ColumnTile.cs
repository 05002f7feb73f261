using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>Four centered columns that are read together. The last tile is padded by repeating the table's last column.</summary>
internal sealed partial class ColumnTile
{
    public const int Width = 4;

    private readonly double[][] _columns = new double[Width][];
    private readonly double[] _centres = new double[Width];
    private readonly ProductGrid[] _grids = new ProductGrid[Width];

    public ColumnTile(double[][] columns, ColumnScale[] scales, ProductGrid[] grids, int first)
    {
        for (var i = 0; i < Width; i++)
        {
            var column = Math.Min(first + i, columns.Length - 1);
            (_columns[i], _centres[i], _grids[i]) = (columns[column], scales[column].Centre, grids[column]);
        }
    }

    /// <summary>Adds each column times its coefficient to the values of the rows from <paramref name="start"/> on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Combine(int start, ReadOnlySpan<double> coefficients, Span<double> values)
    {
        var vectors = MemoryMarshal.Cast<double, Vector<double>>(values);
        ref Vector<double> x0 = ref At(0, start, values), x1 = ref At(1, start, values);
        ref Vector<double> x2 = ref At(2, start, values), x3 = ref At(3, start, values);
        Vector<double> c0 = new(_centres[0]), c1 = new(_centres[1]), c2 = new(_centres[2]), c3 = new(_centres[3]);
        Vector<double> w0 = new(coefficients[0]), w1 = new(coefficients[1]), w2 = new(coefficients[2]), w3 = new(coefficients[3]);
        for (var i = 0; i < vectors.Length; i++)
        {
            var sum = Vector.FusedMultiplyAdd(Unsafe.Add(ref x0, i) - c0, w0, vectors[i]);
            sum = Vector.FusedMultiplyAdd(Unsafe.Add(ref x1, i) - c1, w1, sum);
            sum = Vector.FusedMultiplyAdd(Unsafe.Add(ref x2, i) - c2, w2, sum);
            vectors[i] = Vector.FusedMultiplyAdd(Unsafe.Add(ref x3, i) - c3, w3, sum);
        }
        for (var row = vectors.Length * Vector<double>.Count; row < values.Length; row++)
        {
            for (var i = 0; i < Width; i++)
                values[row] = Math.FusedMultiplyAdd(_columns[i][start + row] - _centres[i], coefficients[i], values[row]);
        }
    }

    /// <summary>Adds the products of each column with the rows' factors to its sum, in units of its grid.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void AddProducts(int start, ReadOnlySpan<double> factors, Span<Int128> sums)
    {
        var vectors = MemoryMarshal.Cast<double, Vector<double>>(factors);
        ref Vector<double> x0 = ref At(0, start, factors), x1 = ref At(1, start, factors);
        ref Vector<double> x2 = ref At(2, start, factors), x3 = ref At(3, start, factors);
        Vector<double> c0 = new(_centres[0]), c1 = new(_centres[1]), c2 = new(_centres[2]), c3 = new(_centres[3]);
        Vector<double> g0 = new(_grids[0].Offset), g1 = new(_grids[1].Offset), g2 = new(_grids[2].Offset), g3 = new(_grids[3].Offset);
        Vector<long> s0 = default, s1 = default, s2 = default, s3 = default;
        for (var i = 0; i < vectors.Length; i++)
        {
            var factor = vectors[i];
            s0 += Vector.AsVectorInt64(Vector.FusedMultiplyAdd(Unsafe.Add(ref x0, i) - c0, factor, g0));
            s1 += Vector.AsVectorInt64(Vector.FusedMultiplyAdd(Unsafe.Add(ref x1, i) - c1, factor, g1));
            s2 += Vector.AsVectorInt64(Vector.FusedMultiplyAdd(Unsafe.Add(ref x2, i) - c2, factor, g2));
            s3 += Vector.AsVectorInt64(Vector.FusedMultiplyAdd(Unsafe.Add(ref x3, i) - c3, factor, g3));
        }

        ReadOnlySpan<long> totals = [Vector.Sum(s0), Vector.Sum(s1), Vector.Sum(s2), Vector.Sum(s3)];
        var done = vectors.Length * Vector<double>.Count;
        for (var i = 0; i < Width; i++)
        {
            // The offsets made the total wrap around, and subtracting them undoes that.
            var total = unchecked(totals[i] - done * BitConverter.DoubleToInt64Bits(_grids[i].Offset));
            for (var row = done; row < factors.Length; row++)
                total += _grids[i].Round(_columns[i][start + row] - _centres[i], factors[row]);
            sums[i] += total;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref Vector<double> At(int column, int start, ReadOnlySpan<double> rows) =>
        ref Unsafe.As<double, Vector<double>>(ref MemoryMarshal.GetReference(_columns[column].AsSpan(start, rows.Length)));
}
