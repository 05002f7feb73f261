using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>
/// The exact sum of doubles whose range is not known in advance. Slower than <see cref="ProductSums"/>: about 3 ns per value.
/// </summary>
internal sealed class ExactTotal
{
    // The sum is an integer multiple of 2^-1074, in 32-bit digits. A 64-bit slot holds the carries of two billion additions.
    private const int LowestExponent = -1074;
    private const int DigitBits = 32;
    private const int AdditionsBeforeCarry = 1 << 30;

    private readonly long[] _digits = new long[70];
    private int _additions;

    /// <summary>Adds a finite number.</summary>
    public void Add(double value)
    {
        var bits = BitConverter.DoubleToInt64Bits(value);
        var exponent = (int)(bits >> 52 & 0x7FF);
        if (exponent == 0x7FF)
            throw new ArgumentOutOfRangeException(nameof(value), value, "Only finite numbers can be added.");
        var fraction = (UInt128)(ulong)(bits & 0xFFFFFFFFFFFFF | (exponent == 0 ? 0 : 1L << 52));
        var place = Math.Max(exponent - 1, 0);
        fraction <<= place % DigitBits;
        var sign = bits < 0 ? -1 : 1;
        for (var digit = place / DigitBits; fraction != 0; digit++, fraction >>= DigitBits)
            _digits[digit] += sign * (long)(uint)fraction;
        if (++_additions == AdditionsBeforeCarry)
            Carry();
    }

    /// <summary>Adds the product of two numbers without rounding it, if it is neither tiny nor huge.</summary>
    public void AddProduct(double left, double right)
    {
        var product = left * right;
        Add(product);
        Add(Math.FusedMultiplyAdd(left, right, -product));
    }

    public void Add(ExactTotal other)
    {
        Carry();
        other.Carry();
        for (var i = 0; i < _digits.Length; i++)
            _digits[i] += other._digits[i];
    }

    /// <summary>The sum in units of <c>2^-1074</c>.</summary>
    public BigInteger ToBigInteger()
    {
        var sum = BigInteger.Zero;
        for (var i = _digits.Length - 1; i >= 0; i--)
            sum = (sum << DigitBits) + _digits[i];
        return sum;
    }

    /// <summary>The sum divided by a count, rounded once.</summary>
    public double Mean(long count) => (DoubleDouble.From(ToBigInteger(), LowestExponent) / (double)count).High;

    private void Carry()
    {
        for (var i = 0; i < _digits.Length - 1; i++)
        {
            _digits[i + 1] += _digits[i] >> DigitBits;
            _digits[i] &= uint.MaxValue;
        }
        _additions = 0;
    }
}
