using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>Solves the normal equations <c>A b = c</c> for a positive semidefinite A, with about 106 bits of precision.</summary>
internal static class LeastSquares
{
    /// <summary>Solves for coefficients in their own units. Returns the minimum-norm solution if columns are linearly dependent.</summary>
    /// <param name="matrix">A. Overwritten.</param>
    /// <param name="right">c.</param>
    /// <param name="exponents">Coefficient i is b_i times two to the power of minus this.</param>
    /// <param name="bits">How many bits of the columns' values are free of rounding.</param>
    public static DoubleDouble[] Solve(DoubleDoubleMatrix matrix, DoubleDouble[] right, int[] exponents, int bits)
    {
        var size = matrix.Size;
        var (values, units) = (new DoubleDouble[size], new int[size]);

        // Scale the diagonal to about one, so that the columns' units do not matter. Scaling by powers of two is exact.
        for (var i = 0; i < size; i++)
            units[i] = matrix[i, i].High > 0 ? (Math.ILogB(matrix[i, i].High) + 1) / 2 : 0;
        for (var i = 0; i < size; i++)
        {
            values[i] = DoubleDouble.Scale(right[i], -units[i]);
            for (var j = 0; j < size; j++)
                matrix[i, j] = DoubleDouble.Scale(matrix[i, j], -units[i] - units[j]);
        }
        for (var i = 0; i < size; i++)
            units[i] += exponents[i];

        var order = Enumerable.Range(0, size).ToArray();
        var rank = Factorise(matrix, order, bits);
        var solution = SolveLower(matrix, rank, [.. order.Select(i => values[i])]);
        var found = rank == size
            ? SolveUpper(matrix, rank, solution)
            : SmallestSolution(matrix, rank, solution, [.. order.Select(i => units[i])]);

        var coefficients = new DoubleDouble[size];
        for (var i = 0; i < size; i++)
            coefficients[order[i]] = DoubleDouble.Scale(found[i], -units[order[i]]);
        return coefficients;
    }

    // Cholesky factorization R'R, pivoting on the largest remaining diagonal entry. R overwrites the matrix. Returns the rank.
    private static int Factorise(DoubleDoubleMatrix matrix, int[] order, int bits = 50)
    {
        var size = matrix.Size;
        // A remaining diagonal entry is a column's squared distance from the span of the previous columns. Below this threshold, the
        // distance is only rounding error in the input.
        var negligible = Math.ScaleB(Math.Max(16, size), -2 * bits);
        for (var k = 0; k < size; k++)
        {
            var pivot = k;
            for (var i = k + 1; i < size; i++)
            {
                if (matrix[i, i].High > matrix[pivot, pivot].High)
                    pivot = i;
            }
            if (!(matrix[pivot, pivot].High > negligible))
                return k;
            matrix.Exchange(k, pivot);
            (order[k], order[pivot]) = (order[pivot], order[k]);

            var root = DoubleDouble.Sqrt(matrix[k, k]);
            for (var j = k; j < size; j++)
                matrix[k, j] /= root;
            for (var i = k + 1; i < size; i++)
                matrix.SubtractRow(i, k, matrix[k, i], k + 1);
        }
        return size;
    }

    // R' z = c for the first columns.
    private static DoubleDouble[] SolveLower(DoubleDoubleMatrix factor, int rank, DoubleDouble[] right)
    {
        var solution = right[..rank];
        for (var i = 0; i < rank; i++)
        {
            for (var k = 0; k < i; k++)
                solution[i] -= factor[k, i] * solution[k];
            solution[i] /= factor[i, i];
        }
        return solution;
    }

    // R b = z.
    private static DoubleDouble[] SolveUpper(DoubleDoubleMatrix factor, int rank, DoubleDouble[] right)
    {
        var solution = right[..rank];
        for (var i = rank - 1; i >= 0; i--)
        {
            for (var k = i + 1; k < rank; k++)
                solution[i] -= factor[i, k] * solution[k];
            solution[i] /= factor[i, i];
        }
        return solution;
    }

    // When R has more columns than rows, the minimum-norm solution of R b = z is R' (R R')^-1 z. R's columns are first scaled to the units
    // of the coefficients.
    private static DoubleDouble[] SmallestSolution(DoubleDoubleMatrix factor, int rank, DoubleDouble[] right, int[] units)
    {
        var size = factor.Size;
        if (rank == 0)
            return new DoubleDouble[size];
        // Only ratios of units matter: the largest becomes one. A constant column has no unit.
        var largest = units.Where((_, j) => j < rank || Enumerable.Range(0, rank).Any(k => factor[k, j].High != 0)).Max();
        var scaled = new DoubleDoubleMatrix(size);
        for (var k = 0; k < rank; k++)
        {
            for (var j = k; j < size; j++)
                scaled[k, j] = DoubleDouble.Scale(factor[k, j], units[j] - largest);
        }

        var products = new DoubleDoubleMatrix(rank);
        for (var i = 0; i < rank; i++)
        {
            for (var j = i; j < rank; j++)
            {
                DoubleDouble sum = 0;
                for (var k = j; k < size; k++)
                    sum += scaled[i, k] * scaled[j, k];
                products[i, j] = products[j, i] = sum;
            }
        }

        var order = Enumerable.Range(0, rank).ToArray();
        var independent = Factorise(products, order);
        var inner = SolveUpper(products, independent, SolveLower(products, independent, [.. order.Select(i => right[i])]));
        var solution = new DoubleDouble[size];
        for (var j = 0; j < size; j++)
        {
            for (var i = 0; i < independent; i++)
                solution[j] += scaled[order[i], j] * inner[i];
            solution[j] = DoubleDouble.Scale(solution[j], units[j] - largest);
        }
        return solution;
    }
}
