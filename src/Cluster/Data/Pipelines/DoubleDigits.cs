using System.Collections;
using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Splits a double into 32-bit fixed-point digits, numbered from the smallest representable place. Digits are added as integers, so the sum
/// is exact and independent of order. It is rounded once, at the end.
/// </summary>
internal readonly struct DoubleDigits(double value) : IEnumerable<(byte Place, long Digit)>
{
    private const int DigitBits = 32;
    private const int MantissaBits = 52;

    /// <summary>The smallest positive double is 2^-1074.</summary>
    private const int LeastPower = 1074;

    private const byte NotANumber = 253;
    private const byte Infinite = 254;
    private const byte NegativeInfinite = 255;

    public IEnumerator<(byte Place, long Digit)> GetEnumerator()
    {
        if (!double.IsFinite(value))
        {
            yield return (double.IsNaN(value) ? NotANumber : value > 0 ? Infinite : NegativeInfinite, 1);
            yield break;
        }

        var bits = BitConverter.DoubleToInt64Bits(value);
        var exponent = (int)((bits >> MantissaBits) & 0x7FF);
        var mantissa = bits & ((1L << MantissaBits) - 1);

        // Subnormal numbers have no hidden bit.
        var shift = Math.Max(0, exponent - 1);
        var digits = (UInt128)(ulong)(exponent == 0 ? mantissa : mantissa | (1L << MantissaBits)) << (shift % DigitBits);
        var place = (byte)(shift / DigitBits);
        do
        {
            var digit = (long)(uint)digits;
            if (digit != 0 || digits == 0)
                yield return (place, bits < 0 ? -digit : digit);

            digits >>= DigitBits;
            place++;
        }
        while (digits != 0);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the double nearest to the sum of the digits, rounding ties to even.</summary>
    public static double Sum(IReadOnlyCollection<(byte Place, long Digit)> digits)
    {
        var sum = BigInteger.Zero;
        var (up, down) = (false, false);
        foreach (var (place, digit) in digits)
        {
            switch (place)
            {
                case NotANumber:
                    return double.NaN;
                case Infinite:
                    up = true;
                    break;
                case NegativeInfinite:
                    down = true;
                    break;
                default:
                    sum += (BigInteger)digit << (DigitBits * place);
                    break;
            }
        }

        return (up, down) switch
        {
            (true, true) => double.NaN,
            (true, false) => double.PositiveInfinity,
            (false, true) => double.NegativeInfinity,
            _ => Nearest(sum),
        };
    }

    private static double Nearest(BigInteger sum)
    {
        var size = BigInteger.Abs(sum);
        var shift = Math.Max(0, (int)size.GetBitLength() - MantissaBits - 1);
        var mantissa = (ulong)(size >> shift);
        if (shift > 0)
        {
            var half = (size - ((BigInteger)mantissa << shift)).CompareTo(BigInteger.One << (shift - 1));
            var roundsUp = half > 0 || (half == 0 && (mantissa & 1) == 1);
            mantissa += roundsUp ? 1UL : 0;
        }

        return sum.Sign * Math.ScaleB(mantissa, shift - LeastPower);
    }
}
