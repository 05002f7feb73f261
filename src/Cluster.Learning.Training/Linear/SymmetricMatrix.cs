using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>A symmetric matrix of doubles, of which the upper triangle is kept.</summary>
internal sealed class SymmetricMatrix(int size)
{
    // Rows are padded to a multiple of the vector width, so no operation needs a remainder loop.
    private readonly double[][] _rows = [.. Enumerable.Range(0, size).Select(_ => new double[(size + 7) & ~7])];

    public int Size => size;

    /// <summary>An entry; the row is at most the column.</summary>
    public ref double this[int row, int column] => ref _rows[row][column];

    /// <summary>
    /// Returns the Cholesky factor. If the matrix is not positive definite, increases the diagonal as little as needed. The result is
    /// bit-identical on every processor.
    /// </summary>
    public CholeskyFactor Factorise()
    {
        for (var more = 0.0; ; more = Math.Max(more * 16, Math.ScaleB(1, -40)))
        {
            if (Factorise(more) is { } factor)
                return new CholeskyFactor(factor);
            if (more > 1e6)
            {
                throw new ArithmeticException(
                    "The columns' values are too far apart for this training. Scale them first, with StandardScaler for example.");
            }
        }
    }

    /// <summary>The quadratic form v'Av.</summary>
    public double Along(double[] vector) =>
        _rows.Select((row, i) => vector[i] * (row[i] * vector[i] + 2 * Lanes.Dot(vector.AsSpan(i + 1), row.AsSpan(i + 1)))).Sum();

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private double[][]? Factorise(double more)
    {
        var factor = _rows.Select(row => row.ToArray()).ToArray();
        for (var i = 0; i < size; i++)
            factor[i][i] *= 1 + more;
        for (var k = 0; k < size; k++)
        {
            // For a column that depends linearly on earlier ones, only rounding error remains.
            if (!(factor[k][k] > Math.ScaleB(_rows[k][k], -48)))
                return null;
            var root = Math.Sqrt(factor[k][k]);
            for (var j = k; j < size; j++)
                factor[k][j] /= root;
            for (var i = k + 1; i < size; i++)
                SubtractRow(factor[i], factor[k], factor[k][i], i);
        }
        return factor;
    }

    // Columns before the diagonal may change, too: nothing reads them.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void SubtractRow(double[] target, double[] source, double factor, int from)
    {
        ref var to = ref MemoryMarshal.GetArrayDataReference(target);
        ref var of = ref MemoryMarshal.GetArrayDataReference(source);
        var factors = Vector512.Create(factor);
        for (var column = (nuint)(from & ~7); column < (nuint)target.Length; column += 8)
            (Vector512.LoadUnsafe(ref to, column) - Vector512.LoadUnsafe(ref of, column) * factors).StoreUnsafe(ref to, column);
    }
}

/// <summary>The upper triangular factor of a <see cref="SymmetricMatrix"/>.</summary>
internal sealed class CholeskyFactor(double[][] factor) : IKept
{
    /// <summary>Solves for the vector whose product with the matrix is <paramref name="right"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public double[] Solve(ReadOnlySpan<double> right)
    {
        var solution = right.ToArray();
        for (var i = 0; i < solution.Length; i++)
        {
            solution[i] /= factor[i][i];
            for (var j = i + 1; j < solution.Length; j++)
                solution[j] -= factor[i][j] * solution[i];
        }
        for (var i = solution.Length - 1; i >= 0; i--)
        {
            for (var j = i + 1; j < solution.Length; j++)
                solution[i] -= factor[i][j] * solution[j];
            solution[i] /= factor[i][i];
        }
        return solution;
    }
}
