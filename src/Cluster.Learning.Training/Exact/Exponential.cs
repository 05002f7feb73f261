using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Cluster.Learning.Training;

/// <summary>
/// An exponential function that is bit-identical on every processor and operating system, which <see cref="Math.Exp"/> and vector libraries
/// do not guarantee.
/// </summary>
internal static class Exponential
{
    // Adding 1.5 * 2^52 rounds to an integer and leaves it in the lowest bits.
    private const double Rounder = 6755399441055744;

    // The Taylor series from r^13 / 13! down.
    private static ReadOnlySpan<double> Series =>
        [
            1 / 6227020800.0, 1 / 479001600.0, 1 / 39916800.0, 1 / 3628800.0, 1 / 362880.0, 1 / 40320.0, 1 / 5040.0, 1 / 720.0, 1 / 120.0,
            1 / 24.0, 1 / 6.0, 1 / 2.0, 1, 1,
        ];

    /// <summary>Replaces each x with e^x, accurate to about one ulp. Inputs are clamped to [-708, 709].</summary>
    public static void Of(Span<double> values)
    {
        var group = 4 * Vector<double>.Count;
        var whole = values.Length & -group;
        OfGroups(values[..whole]);
        if (whole == values.Length)
            return;

        Span<double> rest = stackalloc double[group];
        values[whole..].CopyTo(rest);
        OfGroups(rest);
        rest[..(values.Length - whole)].CopyTo(values[whole..]);
    }

    // Each term of the series depends on the previous one, so four vectors are interleaved to hide the latency.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void OfGroups(Span<double> values)
    {
        for (var vectors = MemoryMarshal.Cast<double, Vector<double>>(values); vectors.Length >= 4; vectors = vectors[4..])
        {
            Vector<double> r0 = Reduce(
                ref vectors[0]), r1 = Reduce(ref vectors[1]), r2 = Reduce(ref vectors[2]), r3 = Reduce(ref vectors[3]);
            Vector<double> s0 = Vector.Create(Series[0]), s1 = s0, s2 = s0, s3 = s0;
            foreach (var coefficient in Series[1..])
            {
                var term = Vector.Create(coefficient);
                s0 = Vector.FusedMultiplyAdd(s0, r0, term);
                s1 = Vector.FusedMultiplyAdd(s1, r1, term);
                s2 = Vector.FusedMultiplyAdd(s2, r2, term);
                s3 = Vector.FusedMultiplyAdd(s3, r3, term);
            }
            Scale(ref vectors[0], s0);
            Scale(ref vectors[1], s1);
            Scale(ref vectors[2], s2);
            Scale(ref vectors[3], s3);
        }
    }

    // e^x = 2^k e^r with |r| <= ln 2 / 2; k ln 2 is subtracted in two parts. Returns r, and leaves k in the lowest bits of x.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector<double> Reduce(ref Vector<double> x)
    {
        var value = Vector.MinNative(Vector.MaxNative(x, Vector.Create(-708.0)), Vector.Create(709.0));
        var shifted = x = Vector.FusedMultiplyAdd(value, Vector.Create(1.4426950408889634), Vector.Create(Rounder));
        var power = shifted - Vector.Create(Rounder);
        var rest = Vector.FusedMultiplyAdd(power, Vector.Create(-0.6931471805599453), value);
        return Vector.FusedMultiplyAdd(power, Vector.Create(-2.3190468138462996e-17), rest);
    }

    // Replaces k by 2^k times the sum.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Scale(ref Vector<double> k, Vector<double> sum) =>
        k = Vector.AsVectorDouble(Vector.AsVectorInt64(sum) + (Vector.AsVectorInt64(k) << 52));
}
