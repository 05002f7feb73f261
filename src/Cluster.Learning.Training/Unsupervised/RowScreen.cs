using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// A block's rows in single precision, which prove cheaply that most rows stay in their clusters. The proof allows for all rounding, so
/// it never changes a result.
/// </summary>
/// <remarks>
/// The nearest center c of a row x has the lowest score |c|²/2 - x·c, whose error is below e(|x|²/2 + |c|²). Each score is lowered by
/// e|c|². For the lowest score s, |c|² is at most 4|x|² + 4|s|, so a lead of e(9|x|² + 8|s|) is certain.
/// </remarks>
internal sealed class RowScreen
{
    /// <summary>The number of centers scored together.</summary>
    private const int Batch = 8;

    /// <summary>Squares up to this cannot overflow, and underflow costs less than its inverse.</summary>
    private const float Huge = 1e30f;

    private readonly double[] _origin;

    /// <summary>For each vector of rows: the features relative to the origin, and then |x|².</summary>
    private readonly Vector<float>[] _values;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public RowScreen(FeatureBlock block)
    {
        // Any point among the rows will do, unless it is an outlier.
        _origin = Array.ConvertAll(block.Columns, column => column.Take(15).Order().ElementAt(Math.Min(15, column.Length) / 2));
        _values = GC.AllocateUninitializedArray<Vector<float>>(block.Rows / Vector<float>.Count * (_origin.Length + 1));
        for (int row = 0, at = 0; at < _values.Length; row += Vector<float>.Count)
        {
            var squares = Vector<float>.Zero;
            for (var i = 0; i < _origin.Length; i++)
            {
                var halves = MemoryMarshal.Cast<double, Vector<double>>(block.Columns[i].AsSpan(row, Vector<float>.Count));
                var values = _values[at++] = Vector.Narrow(halves[0] - Vector.Create(_origin[i]), halves[1] - Vector.Create(_origin[i]));
                squares += values * values;
            }
            _values[at++] = Vector.ConditionalSelect(Vector.LessThan(squares, Vector.Create(Huge)), squares, Vector.Create(float.NaN));
        }
    }

    /// <summary>The e in the class remarks: twice the maximum rounding error from the inputs and each step of a score.</summary>
    private float Error => (_origin.Length + 4f) / (1 << 23);

    /// <summary>The rows whose nearest center may differ from their label.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public List<int> FindOpen(double[][] centers, int[] labels)
    {
        var (open, terms, width, error, row) = (new List<int>(), TermsOf(centers), _origin.Length + 1, Error, 0);
        for (var at = 0; terms is not null && at < _values.Length; at += width, row += Vector<float>.Count)
        {
            var stays = Vector.Equals(Nearest(_values.AsSpan(at, width), terms, error), new Vector<int>(labels, row));
            if (stays == Vector<int>.AllBitsSet)
                continue;
            for (var lane = 0; lane < Vector<int>.Count; lane++)
            {
                if (stays[lane] == 0)
                    open.Add(row + lane);
            }
        }
        open.AddRange(Enumerable.Range(row, labels.Length - row));
        return open;
    }

    // The nearest center of each row, or -1 if that is not certain.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static Vector<int> Nearest(ReadOnlySpan<Vector<float>> rows, float[] terms, float error)
    {
        var first = Vector.Create(float.PositiveInfinity);
        var (second, labels) = (first, Vector<int>.Zero);
        ref var term = ref MemoryMarshal.GetArrayDataReference(terms);
        for (var label = 0; label * rows.Length < terms.Length; label += Batch)
        {
            Vector<float> s0 = At(ref term, 0), s1 = At(ref term, 1), s2 = At(ref term, 2), s3 = At(ref term, 3);
            Vector<float> s4 = At(ref term, 4), s5 = At(ref term, 5), s6 = At(ref term, 6), s7 = At(ref term, 7);
            foreach (var values in rows[..^1])
            {
                term = ref Unsafe.Add(ref term, Batch);
                s0 = Vector.MultiplyAddEstimate(values, At(ref term, 0), s0);
                s1 = Vector.MultiplyAddEstimate(values, At(ref term, 1), s1);
                s2 = Vector.MultiplyAddEstimate(values, At(ref term, 2), s2);
                s3 = Vector.MultiplyAddEstimate(values, At(ref term, 3), s3);
                s4 = Vector.MultiplyAddEstimate(values, At(ref term, 4), s4);
                s5 = Vector.MultiplyAddEstimate(values, At(ref term, 5), s5);
                s6 = Vector.MultiplyAddEstimate(values, At(ref term, 6), s6);
                s7 = Vector.MultiplyAddEstimate(values, At(ref term, 7), s7);
            }
            term = ref Unsafe.Add(ref term, Batch);
            Rank(s0, label, ref first, ref second, ref labels);
            Rank(s1, label + 1, ref first, ref second, ref labels);
            Rank(s2, label + 2, ref first, ref second, ref labels);
            Rank(s3, label + 3, ref first, ref second, ref labels);
            Rank(s4, label + 4, ref first, ref second, ref labels);
            Rank(s5, label + 5, ref first, ref second, ref labels);
            Rank(s6, label + 6, ref first, ref second, ref labels);
            Rank(s7, label + 7, ref first, ref second, ref labels);
        }
        return labels | ~Vector.GreaterThan(second - first, (rows[^1] * 9 + Vector.Abs(first) * 8) * error + Vector.Create(1 / Huge));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<float> At(ref float terms, int center) => Vector.Create(Unsafe.Add(ref terms, center));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Rank(Vector<float> score, int label, ref Vector<float> first, ref Vector<float> second, ref Vector<int> labels)
    {
        labels = Vector.Max(labels, Vector.LessThan(score, first) & Vector.Create(label));
        second = Vector.MinNative(second, Vector.MaxNative(first, score));
        first = Vector.MinNative(first, score);
    }

    // For each batch of centers: the constants of their scores, and then the factors of each feature. Null if a center is too far.
    private float[]? TermsOf(double[][] centers)
    {
        var padded = (centers.Length + Batch - 1) / Batch * Batch;
        var terms = new float[padded * (_origin.Length + 1)];
        for (var label = 0; label < padded; label++)
        {
            var own = terms.AsSpan(label / Batch * Batch * _origin.Length + label);
            own[0] = float.PositiveInfinity;
            if (label >= centers.Length)
                continue;
            own[0] = (float)(Distances.Between(centers[label], _origin) * (0.5 - Error));
            if (own[0] > Huge)
                return null;
            for (var i = 0; i < _origin.Length; i++)
                own[(i + 1) * Batch] = (float)(_origin[i] - centers[label][i]);
        }
        return terms;
    }
}
