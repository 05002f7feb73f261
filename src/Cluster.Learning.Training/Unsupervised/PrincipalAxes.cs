using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>
/// The eigenvectors of a <see cref="Scatter"/>: Jacobi rotations make the vectors of its Cholesky factor orthogonal (Veselić and Hari,
/// 1989). Small eigenvalues stay accurate despite columns of a much larger scale, and results are bit-identical on every processor.
/// </summary>
internal static class PrincipalAxes
{
    /// <summary>A column is a combination of others if they leave less than this share of its variance.</summary>
    private const double Dependent = 1e-13;

    /// <summary>Vectors are orthogonal if the cosine of their angle is below this.</summary>
    private const double Orthogonal = 1e-14;

    private const int MaxSweeps = 60;

    /// <summary>One unit vector per column with the sum of squares along it, largest first.</summary>
    /// <param name="scatter">The matrix.</param>
    /// <param name="rank">The maximum rank of the factor. A rank below the matrix's approximates the leading axes.</param>
    public static IEnumerable<(double Squares, double[] Axis)> Of(Scatter scatter, int rank)
    {
        var width = scatter.Origin.Length;
        var (vectors, others) = Factor(scatter, rank);

        // The first sweep rotates by the tiniest angles too. They matter between a column of nanoseconds and one of flags.
        for (var sweep = 0; Sweep(vectors, sweep == 0 ? 0 : Orthogonal); sweep++)
        {
            if (sweep == MaxSweeps)
                throw new ArithmeticException("The principal components do not converge. Scale the columns with a StandardScaler.");
        }
        foreach (var vector in vectors.OrderByDescending(vector => Dot(vector, vector)))
            yield return (Dot(vector, vector), Normalize(vector)[..width]);

        // The rows do not vary in the remaining directions, so any orthogonal ones will do.
        foreach (var column in others)
        {
            var vector = Padded(width);
            vector[column] = 1;
            foreach (var known in vectors.Concat(vectors))
                Lanes.AddScaled(known, -Dot(known, vector), vector);
            vectors.Add(Normalize(vector));
            yield return (0, vector[..width]);
        }
    }

    private static double[] Padded(int width) => new double[(width + 7) & ~7];

    // Cholesky with the largest pivot first. Also returns the columns that were not used as pivots.
    private static (List<double[]> Vectors, List<int> Others) Factor(Scatter scatter, int rank)
    {
        var width = scatter.Origin.Length;
        var (vectors, open) = (new List<double[]>(), Enumerable.Range(0, width).ToList());
        var rest = open.ConvertAll(i => scatter[i, i]);
        while (vectors.Count < rank && open.FindAll(i => rest[i] > Dependent * scatter[i, i]) is [_, ..] independent)
        {
            var pivot = independent.MaxBy(i => rest[i]);
            var (explained, vector) = (Padded(width), Padded(width));
            foreach (var earlier in vectors)
                Lanes.AddScaled(earlier, earlier[pivot], explained);
            open.Remove(pivot);
            vector[pivot] = Math.Sqrt(rest[pivot]);
            foreach (var i in open)
            {
                vector[i] = (scatter[pivot, i] - explained[i]) / vector[pivot];
                rest[i] -= vector[i] * vector[i];
            }
            vectors.Add(vector);
        }
        return (vectors, open);
    }

    // Rotates each pair that is not orthogonal yet, and returns whether there was one.
    private static bool Sweep(List<double[]> all, double tolerance)
    {
        double[][] vectors = [.. all.OrderByDescending(vector => Dot(vector, vector))];
        var (squares, hasRotated) = (Array.ConvertAll(vectors, vector => Dot(vector, vector)), false);
        for (var i = 0; i < vectors.Length; i++)
        {
            for (var j = i + 1; j < vectors.Length; j++)
            {
                var product = Dot(vectors[i], vectors[j]);
                if (Math.Abs(product) <= tolerance * Math.Sqrt(squares[i]) * Math.Sqrt(squares[j]))
                    continue;
                var ratio = (squares[j] - squares[i]) / (2 * product);
                var tangent = 1 / (ratio + Math.CopySign(Math.Sqrt(1 + ratio * ratio), ratio));
                var cosine = 1 / Math.Sqrt(1 + tangent * tangent);
                Rotate(vectors[i], vectors[j], cosine, cosine * tangent);
                (squares[i], squares[j], hasRotated) = (squares[i] - tangent * product, squares[j] + tangent * product, true);
            }
        }
        return hasRotated;
    }

    // As in scikit-learn, the largest entry becomes positive. If entries differ only by rounding, the first one is used.
    public static double[] Normalize(double[] vector)
    {
        var largest = vector.Max(Math.Abs) * (1 - 1e-12);
        var length = Math.CopySign(Math.Sqrt(Dot(vector, vector)), Array.Find(vector, value => Math.Abs(value) >= largest));
        foreach (ref var value in vector.AsSpan())
            value = value == 0 ? 0 : value / length;
        return vector;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static double Dot(Span<double> one, Span<double> other)
    {
        Span<Vector256<double>> left = AsLanes(one), right = AsLanes(other);
        var sum = Vector256<double>.Zero;
        for (var i = 0; i < left.Length; i += 2)
            sum += left[i] * right[i] + left[i + 1] * right[i + 1];
        return Scatter.Total(sum);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Rotate(Span<double> one, Span<double> other, double cosine, double sine)
    {
        Span<Vector256<double>> left = AsLanes(one), right = AsLanes(other);
        var (cosines, sines) = (Vector256.Create(cosine), Vector256.Create(sine));
        for (var i = 0; i < left.Length; i++)
            (left[i], right[i]) = (left[i] * cosines - right[i] * sines, left[i] * sines + right[i] * cosines);
    }

    private static Span<Vector256<double>> AsLanes(Span<double> values) => MemoryMarshal.Cast<double, Vector256<double>>(values);
}
