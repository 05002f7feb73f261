using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>
/// The eigenvectors of a <see cref="Scatter"/> by Householder reflections and implicit QR steps (Golub and Van Loan, section 8.3). It is
/// many times as fast as <see cref="PrincipalAxes"/>, but its error is relative to the largest eigenvalue.
/// </summary>
internal sealed class LeadingAxes
{
    /// <summary>A smaller share of the largest eigenvalue would have fewer than about ten correct digits.</summary>
    private const double MinShare = 1e-5;
    private const int BatchAxes = 16;

    // Row i of the lower triangle, and then the reflection that cleared it.
    private readonly double[][] _rows;
    private readonly double[] _diagonal;
    private readonly double[] _below;
    private readonly List<(int First, (double Cosine, double Sine)[] Rotations)> _steps = [];

    private LeadingAxes(Scatter scatter, double scale)
    {
        var width = scatter.Origin.Length;
        (_rows, _diagonal, _below) = (new double[width][], new double[width], new double[width]);
        for (var i = 0; i < width; i++)
            Lanes.Shift(scatter.Products.AsSpan(Scatter.Index(i, 0), i + 1), 0, scale, _rows[i] = new double[i + 1]);
        for (var i = width - 1; i > 0; i--)
            Reflect(i);
        for (var i = 0; i < width; i++)
            _diagonal[i] = _rows[i][i];
    }

    /// <summary>The unit vectors with the sum of squares along each, largest first. It ends before the first inaccurate one.</summary>
    public static IEnumerable<(double Squares, double[] Axis)> Of(Scatter scatter)
    {
        var scale = Math.ScaleB(1, -Math.Max(-1000, Math.ILogB(Lanes.Largest(scatter.Products))));
        var solver = new LeadingAxes(scatter, scale);
        if (!solver.Diagonalize())
            return [];

        var (values, least) = (solver._diagonal, solver._diagonal.Max() * MinShare);
        return Enumerable.Range(0, values.Length).Where(i => values[i] >= least).OrderByDescending(i => values[i]).Chunk(BatchAxes)
            .SelectMany(some => some.Select(i => values[i] / scale).Zip(solver.AxesOf(some)));
    }

    // Applies I - v v' from both sides, so that row i keeps only the entry next to the diagonal.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Reflect(int i)
    {
        var v = _rows[i].AsSpan(0, i);
        var length = Math.CopySign(Math.Sqrt(Lanes.Dot(v, v)), v[^1]);
        if (Math.Abs(length) < 1e-100)
        {
            v.Clear();
            return;
        }

        (_below[i - 1], v[^1]) = (-length, v[^1] + length);
        Lanes.Shift(v, 0, 1 / Math.Sqrt(length * v[^1]), v);
        var w = new double[i];
        for (var j = 0; j < i; j++)
        {
            w[j] = Lanes.Dot(_rows[j], v);
            Lanes.AddScaled(_rows[j], v[j], w.AsSpan(0, j));
        }

        Lanes.AddScaled(v, -Lanes.Dot(w, v) / 2, w);
        for (var j = 0; j < i; j++)
        {
            Lanes.AddScaled(v, -w[j], _rows[j]);
            Lanes.AddScaled(w, -v[j], _rows[j]);
        }
    }

    // The largest entry of the matrix is about 1. Returns false if the steps do not converge.
    private bool Diagonalize()
    {
        for (var last = _diagonal.Length - 1; last > 0;)
        {
            var first = last;
            while (first > 0 && Math.Abs(_below[first - 1]) > 1e-16 * Math.Max(0.01, Math.Abs(_diagonal[first])))
                first--;
            if (first == last)
                last--;
            else if (_steps.Count < 10 * _diagonal.Length)
                Step(first, last);
            else
                return false;
        }

        return true;
    }

    // One step with Wilkinson's shift, which chases an extra entry down the diagonal.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Step(int first, int last)
    {
        var (d, e, rotations) = (_diagonal, _below, new (double, double)[last - first]);
        var (half, square) = ((d[last - 1] - d[last]) / 2, e[last - 1] * e[last - 1]);
        var (x, z) = (d[first] - d[last] + square / (half + Math.CopySign(Math.Sqrt(half * half + square), half)), e[first]);
        for (var k = first; k < last; k++)
        {
            var length = Math.Sqrt(x * x + z * z);
            var (c, s) = rotations[k - first] = length < 1e-150 ? (1, 0) : (x / length, z / length);
            if (k > first)
                e[k - 1] = length;
            var change = (d[k + 1] - d[k]) * s + 2 * c * e[k];
            (d[k], d[k + 1], e[k]) = (d[k] + s * change, d[k + 1] - s * change, c * change - e[k]);
            if (k + 1 < last)
                (x, z, e[k + 1]) = (e[k], s * e[k + 1], c * e[k + 1]);
        }

        _steps.Add((first, rotations));
    }

    // Undoes all rotations and reflections on some unit vectors. Unwanted axes cost nothing.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private double[][] AxesOf(int[] places)
    {
        var entries = Array.ConvertAll(_rows, _ => new double[BatchAxes]);
        foreach (var (axis, place) in places.Index())
            entries[place][axis] = 1;
        foreach (var (first, rotations) in Enumerable.Reverse(_steps))
        {
            for (var k = rotations.Length - 1; k >= 0; k--)
                PrincipalAxes.Rotate(entries[first + k], entries[first + k + 1], rotations[k].Cosine, rotations[k].Sine);
        }

        double[][] axes = [.. places.Select((_, axis) => Array.ConvertAll(entries, row => row[axis]))];
        foreach (var axis in axes)
        {
            for (var i = 1; i < axis.Length; i++)
                Lanes.AddScaled(_rows[i], -Lanes.Dot(axis.AsSpan(0, i), _rows[i]), axis.AsSpan(0, i));
        }

        return Array.ConvertAll(axes, axis => PrincipalAxes.Normalize([.. axis, .. new double[-axis.Length & 7]])[..axis.Length]);
    }
}
