using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The kernel function, which measures the similarity of two rows.</summary>
internal enum KernelKind
{
    /// <summary>exp(-gamma |x - y|^2).</summary>
    Rbf,

    /// <summary>x y.</summary>
    Linear,

    /// <summary>(gamma x y + coef0)^degree.</summary>
    Poly,
}

/// <summary>A kernel with its parameters. Its value for a pair of rows is bit-identical regardless of their positions.</summary>
internal readonly record struct Kernel(KernelKind Kind, double Gamma, int Degree, double Coef0)
{
    /// <summary>How many numbers <see cref="Compute"/> writes.</summary>
    public const int Tile = KernelRows.Lanes * KernelPoints.Lanes;

    /// <summary>Computes the kernel of one group of rows with one group of points: for each point the values of all rows.</summary>
    public void Compute(KernelRows rows, int rowGroup, KernelPoints points, int pointGroup, Span<double> tile)
    {
        for (var lane = 0; lane < KernelRows.Lanes; lane += 2 * Vector<double>.Count)
            ComputeLanes(rows, rowGroup, points, pointGroup, lane, tile);
        if (Kind == KernelKind.Rbf)
            Exponential.Of(tile[..Tile]);
    }

    /// <summary>The kernel of a row with itself, from the sum of its squares.</summary>
    public double OfOne(double squares) => Kind == KernelKind.Rbf ? 1 : Shape(Vector.Create(squares), default, 0)[0];

    // Processes two vectors of rows, starting at the given lane. Their eight sums fit in the registers of any processor.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeLanes(KernelRows rows, int rowGroup, KernelPoints points, int pointGroup, int lane, Span<double> tile)
    {
        var next = (nuint)Vector<double>.Count;

        // Every lane adds up one row's products, feature after feature.
        Vector<double> a0 = default, a1 = default, a2 = default, a3 = default, b0 = default, b1 = default, b2 = default, b3 = default;
        ref var row = ref rows.Values[rowGroup * rows.Features * KernelRows.Lanes + lane];
        ref var point = ref points.Values[pointGroup * rows.Features * KernelPoints.Lanes];
        for (var feature = 0; feature < rows.Features; feature++)
        {
            var a = Vector.LoadUnsafe(ref row);
            var b = Vector.LoadUnsafe(ref row, next);
            var value = Vector.Create(point);
            a0 = Vector.FusedMultiplyAdd(a, value, a0);
            b0 = Vector.FusedMultiplyAdd(b, value, b0);
            value = Vector.Create(Unsafe.Add(ref point, 1));
            a1 = Vector.FusedMultiplyAdd(a, value, a1);
            b1 = Vector.FusedMultiplyAdd(b, value, b1);
            value = Vector.Create(Unsafe.Add(ref point, 2));
            a2 = Vector.FusedMultiplyAdd(a, value, a2);
            b2 = Vector.FusedMultiplyAdd(b, value, b2);
            value = Vector.Create(Unsafe.Add(ref point, 3));
            a3 = Vector.FusedMultiplyAdd(a, value, a3);
            b3 = Vector.FusedMultiplyAdd(b, value, b3);
            row = ref Unsafe.Add(ref row, KernelRows.Lanes);
            point = ref Unsafe.Add(ref point, KernelPoints.Lanes);
        }

        var firstSquares = Vector.LoadUnsafe(ref rows.Squares[rowGroup * KernelRows.Lanes + lane]);
        var lastSquares = Vector.LoadUnsafe(ref rows.Squares[rowGroup * KernelRows.Lanes + lane], next);
        var squares = points.Squares.AsSpan(pointGroup * KernelPoints.Lanes, KernelPoints.Lanes);
        ref var result = ref tile[..Tile][lane];
        Shape(a0, firstSquares, squares[0]).StoreUnsafe(ref result);
        Shape(b0, lastSquares, squares[0]).StoreUnsafe(ref result, next);
        Shape(a1, firstSquares, squares[1]).StoreUnsafe(ref result, 16);
        Shape(b1, lastSquares, squares[1]).StoreUnsafe(ref result, 16 + next);
        Shape(a2, firstSquares, squares[2]).StoreUnsafe(ref result, 32);
        Shape(b2, lastSquares, squares[2]).StoreUnsafe(ref result, 32 + next);
        Shape(a3, firstSquares, squares[3]).StoreUnsafe(ref result, 48);
        Shape(b3, lastSquares, squares[3]).StoreUnsafe(ref result, 48 + next);
    }

    // Computes the kernel from two rows' dot product and squared norms. For the RBF kernel, returns only the exponent.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Vector<double> Shape(Vector<double> product, Vector<double> rowSquares, double pointSquares)
    {
        if (Kind == KernelKind.Rbf)
            return (rowSquares + Vector.Create(pointSquares) - product - product) * Vector.Create(-Gamma);
        if (Kind == KernelKind.Linear)
            return product;

        var factor = Vector.FusedMultiplyAdd(product, Vector.Create(Gamma), Vector.Create(Coef0));
        var power = Vector<double>.One;
        for (var degree = Degree; degree > 0; degree >>= 1)
        {
            if ((degree & 1) != 0)
                power *= factor;
            factor *= factor;
        }
        return power;
    }
}

/// <summary>Rows laid out for the SIMD loop of <see cref="Kernel"/>: groups of 16 rows, each stored feature by feature.</summary>
internal sealed class KernelRows
{
    /// <summary>Rows per group. The last group is padded with zeros.</summary>
    public const int Lanes = 16;

    /// <param name="features">How many features a row has.</param>
    /// <param name="count">How many rows there are.</param>
    /// <param name="value">The value of a row and a feature.</param>
    public KernelRows(int features, int count, Func<int, int, double> value)
    {
        Features = features;
        Groups = (count + Lanes - 1) / Lanes;
        Values = new double[Groups * Lanes * features];
        Squares = new double[Groups * Lanes];
        for (var row = 0; row < count; row++)
        {
            var start = row / Lanes * Lanes * features + row % Lanes;
            for (var feature = 0; feature < features; feature++)
            {
                var number = Values[start + feature * Lanes] = value(row, feature);
                Squares[row] = Math.FusedMultiplyAdd(number, number, Squares[row]);
            }
        }
    }

    public int Features { get; }

    public int Groups { get; }

    public double[] Values { get; }

    /// <summary>The sum of squares of each row.</summary>
    public double[] Squares { get; }
}

/// <summary>Points that rows are compared with, in groups of four.</summary>
internal sealed class KernelPoints
{
    /// <summary>Points per group. The last group is padded with zeros.</summary>
    public const int Lanes = 4;

    public KernelPoints(IReadOnlyList<double[]> points)
    {
        var features = points.Count == 0 ? 0 : points[0].Length;
        Groups = (points.Count + Lanes - 1) / Lanes;
        Values = new double[Groups * Lanes * features];
        Squares = new double[Groups * Lanes];
        for (var point = 0; point < points.Count; point++)
        {
            var start = point / Lanes * Lanes * features + point % Lanes;
            for (var feature = 0; feature < features; feature++)
            {
                var number = Values[start + feature * Lanes] = points[point][feature];
                Squares[point] = Math.FusedMultiplyAdd(number, number, Squares[point]);
            }
        }
    }

    public int Groups { get; }

    public double[] Values { get; }

    /// <summary>The sum of squares of each point.</summary>
    public double[] Squares { get; }
}
