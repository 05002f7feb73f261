using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>
/// A sum of integers of up to 255 bits. Adding never rounds, so a total is the same in whatever order and groups its parts were added.
/// </summary>
/// <param name="High">The upper 128 bits, with the sign.</param>
/// <param name="Low">The lower 128 bits.</param>
internal readonly record struct ExactSum(Int128 High, UInt128 Low)
{
    /// <summary><paramref name="value"/> times two to the power <paramref name="shift"/>, which is from 0 to 127.</summary>
    public static ExactSum Shifted(Int128 value, int shift) =>
        // Shift in two steps, because a shift count of 128 would wrap to 0.
        new(value >> 127 - shift >> 1, (UInt128)value << shift);

    public static ExactSum operator +(ExactSum left, ExactSum right)
    {
        var low = unchecked(left.Low + right.Low);
        return new ExactSum(unchecked(left.High + right.High + (low < left.Low ? Int128.One : Int128.Zero)), low);
    }

    /// <summary>The sum times two to the power <paramref name="exponent"/>, rounded.</summary>
    public double ToDouble(int exponent) =>
        High == (Int128)Low >> 127 && (Int128)Low is var small && small == (long)small
            ? Math.ScaleB((long)small, exponent)
            : DoubleDouble.From(ToBigInteger(), exponent).High;

    /// <summary>The sum as an integer of any size, for arithmetic that multiplies sums.</summary>
    public BigInteger ToBigInteger() => ((BigInteger)High << 128) + (BigInteger)Low;
}
