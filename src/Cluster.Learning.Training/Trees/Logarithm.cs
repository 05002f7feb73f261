namespace Cluster.Learning.Training;

/// <summary>
/// A logarithm that is bit-identical on every processor and operating system, which <see cref="Math.Log(double)"/> does not guarantee.
/// Silos must agree on which of two splits is better.
/// </summary>
internal static class Logarithm
{
    // ln 2 in two parts; the first has few enough bits to be multiplied by any exponent without rounding.
    private const double Ln2High = 0.693147180369123816490;
    private const double Ln2Low = 1.90821492927058770002e-10;
    private const double Ln2 = 0.69314718055994530942;

    /// <summary>The binary logarithm, computed as scikit-learn does it: a quotient of natural logarithms.</summary>
    public static double OfTwo(double value) => Natural(value) / Ln2;

    /// <summary>The natural logarithm of a positive normal number, off by at most 0.54 units in the last place.</summary>
    public static double Natural(double value)
    {
        var exponent = Math.ILogB(value);
        var mantissa = Math.ScaleB(value, -exponent);
        if (mantissa > 1.4142135623730951)
        {
            mantissa /= 2;
            exponent++;
        }

        // ln m = 2 artanh s with s = (m - 1) / (m + 1), here as high + low.
        var (above, below) = (mantissa - 1, mantissa + 1);
        var rest = mantissa - (below - 1);
        var high = above / below;
        var low = (Math.FusedMultiplyAdd(-high, below, above) - high * rest) / below;

        var square = high * high;
        var series = 1.0 / 25;
        for (var odd = 23; odd >= 3; odd -= 2)
            series = Math.FusedMultiplyAdd(series, square, 1.0 / odd);
        series *= square * high;

        // The large parts are added with the rounding error kept.
        var (one, two) = (exponent * Ln2High, 2 * high);
        var sum = one + two;
        var error = Math.Abs(one) >= Math.Abs(two) ? one - sum + two : two - sum + one;
        return sum + (error + (2 * low + (2 * series + exponent * Ln2Low)));
    }
}
