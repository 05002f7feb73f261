using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Encodes decimals in keys as fixed-point numbers with the maximum of 28 decimal places. Equal values (1.0 and 1.00) get equal bytes, and
/// the bytes sort in numeric order.
/// </summary>
internal sealed class DecimalKeyCodec : Codec<decimal>
{
    public const int Places = 28;
    private const int Bytes = 24;
    private static readonly BigInteger Offset = BigInteger.One << ((8 * Bytes) - 1);

    public override void Write(RowWriter to, decimal value)
    {
        var shifted = Decimals.Scaled(value, Places) + Offset;
        Span<byte> bytes = stackalloc byte[Bytes];
        bytes.Clear();
        shifted.TryWriteBytes(bytes[(Bytes - shifted.GetByteCount(isUnsigned: true))..], out _, isUnsigned: true, isBigEndian: true);
        to.Write(bytes);
    }

    public override decimal Read(RowReader from) =>
        Decimals.Of(new BigInteger(from.Read(Bytes), isUnsigned: true, isBigEndian: true) - Offset, Places, keepPlaces: false);
}

/// <summary>Converts between decimals and integers.</summary>
internal static class Decimals
{
    private const int MantissaBits = 96;

    /// <summary>Multiplies the value by 10^<paramref name="places"/>. The exponent must be at least the value's scale.</summary>
    public static BigInteger Scaled(decimal value, int places) => Mantissa(value) * BigInteger.Pow(10, places - value.Scale);

    /// <summary>Returns the signed, unscaled integer value.</summary>
    public static BigInteger Mantissa(decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        var mantissa = ((BigInteger)(uint)bits[2] << 64) | ((BigInteger)(uint)bits[1] << 32) | (uint)bits[0];
        return bits[3] < 0 ? -mantissa : mantissa;
    }

    /// <summary>Returns the decimal nearest to <paramref name="mantissa"/> / 10^<paramref name="places"/>, rounding ties to even.</summary>
    /// <exception cref="OverflowException">The value is outside the range of decimal.</exception>
    public static decimal Of(BigInteger mantissa, int places, bool keepPlaces)
    {
        var isNegative = mantissa.Sign < 0;
        mantissa = BigInteger.Abs(mantissa);
        while (places > 0 && !keepPlaces)
        {
            var (quotient, digit) = BigInteger.DivRem(mantissa, 10);
            if (!digit.IsZero)
                break;

            (mantissa, places) = (quotient, places - 1);
        }

        for (var dropped = 1; mantissa.GetBitLength() > MantissaBits || places > DecimalKeyCodec.Places; dropped++)
        {
            if (dropped > places)
                throw new OverflowException("A sum exceeds the range of decimal.");

            var divisor = BigInteger.Pow(10, dropped);
            var (quotient, rest) = BigInteger.DivRem(mantissa, divisor);
            var half = (rest * 2).CompareTo(divisor);
            var roundsUp = half > 0 || (half == 0 && !quotient.IsEven);
            quotient += roundsUp ? 1 : 0;
            if (quotient.GetBitLength() <= MantissaBits && places - dropped <= DecimalKeyCodec.Places)
            {
                (mantissa, places) = (quotient, places - dropped);
                break;
            }
        }

        var low = (uint)(mantissa & uint.MaxValue);
        var middle = (uint)((mantissa >> 32) & uint.MaxValue);
        var high = (uint)(mantissa >> 64);
        return new decimal((int)low, (int)middle, (int)high, isNegative, (byte)places);
    }
}
