using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>A number of about 106 bits: the sum of two doubles, the second at most half a unit in the last place of the first.</summary>
internal readonly record struct DoubleDouble(double High, double Low)
{
    public static implicit operator DoubleDouble(double value) => new(value, 0);

    public static explicit operator double(DoubleDouble value) => value.High;

    public static DoubleDouble operator -(DoubleDouble value) => new(-value.High, -value.Low);

    public static DoubleDouble operator -(DoubleDouble left, DoubleDouble right) => left + -right;

    public static DoubleDouble operator +(DoubleDouble left, DoubleDouble right)
    {
        var (sum, error) = TwoSum(left.High, right.High);
        var (lowSum, lowError) = TwoSum(left.Low, right.Low);
        (sum, error) = QuickTwoSum(sum, error + lowSum);
        (sum, error) = QuickTwoSum(sum, error + lowError);
        return new DoubleDouble(sum, error);
    }

    public static DoubleDouble operator *(DoubleDouble left, DoubleDouble right)
    {
        var product = left.High * right.High;
        var error = Math.FusedMultiplyAdd(left.High, right.High, -product);
        error += left.High * right.Low + left.Low * right.High;
        (product, error) = QuickTwoSum(product, error);
        return new DoubleDouble(product, error);
    }

    public static DoubleDouble operator /(DoubleDouble left, DoubleDouble right)
    {
        // Long division: each quotient removes about 53 bits from the remainder.
        var first = left.High / right.High;
        var rest = left - right * first;
        var second = rest.High / right.High;
        rest -= right * second;
        var (sum, error) = QuickTwoSum(first, second);
        return new DoubleDouble(sum, error) + rest.High / right.High;
    }

    /// <summary>The square root of a positive number.</summary>
    public static DoubleDouble Sqrt(DoubleDouble value)
    {
        var root = Math.Sqrt(value.High);
        // One Newton step doubles the number of correct bits.
        var rest = value - (DoubleDouble)root * root;
        var (sum, error) = QuickTwoSum(root, rest.High / (2 * root));
        return new DoubleDouble(sum, error);
    }

    /// <summary>Multiplies by two to the power <paramref name="exponent"/>.</summary>
    public static DoubleDouble Scale(DoubleDouble value, int exponent) =>
        new(Math.ScaleB(value.High, exponent), Math.ScaleB(value.Low, exponent));

    /// <summary>Rounds <paramref name="value"/> times two to the power <paramref name="exponent"/>.</summary>
    public static DoubleDouble From(BigInteger value, int exponent = 0)
    {
        // Keep the top 120 bits of a large integer. They are enough, and fit in a double's range.
        var surplus = (int)Math.Max(0, value.GetBitLength() - 120);
        value >>= surplus;
        var high = (double)value;
        var (sum, error) = QuickTwoSum(high, (double)(value - new BigInteger(high)));
        return Scale(new DoubleDouble(sum, error), exponent + surplus);
    }

    private static (double Sum, double Error) TwoSum(double left, double right)
    {
        var sum = left + right;
        var part = sum - left;
        return (sum, left - (sum - part) + (right - part));
    }

    // Requires |left| >= |right|.
    private static (double Sum, double Error) QuickTwoSum(double left, double right)
    {
        var sum = left + right;
        return (sum, right - (sum - left));
    }
}
