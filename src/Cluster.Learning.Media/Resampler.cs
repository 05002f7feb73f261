using System.Numerics;

namespace Cluster.Learning.Media;

/// <summary>Changes the rate of a sound with a sinc filter in a Kaiser window. The result is that of SciPy's resample_poly.</summary>
internal static class Resampler
{
    private const int ZeroCrossings = 10;
    private const double Beta = 5;

    /// <summary>The first <paramref name="count"/> samples at the new rate, padded with silence.</summary>
    public static float[] Resample(float[] samples, int rate, int newRate, int count)
    {
        var divisor = (int)BigInteger.GreatestCommonDivisor(rate, newRate);
        var (up, down) = (newRate / divisor, rate / divisor);
        var filter = up == down ? [1] : HalfFilter(Math.Max(up, down));
        var (result, reach, gain) = (new float[count], filter.Length - 1, up / (2 * filter.Sum() - filter[0]));
        for (long place = 0, center = 0; place < count && center < (long)samples.Length * up; place++, center += down)
        {
            var sum = 0.0;
            for (var i = Math.Max(0, (center - reach + up - 1) / up); i < samples.Length && i * up <= center + reach; i++)
                sum += samples[i] * filter[Math.Abs(center - i * up)];
            result[place] = (float)(sum * gain);
        }
        return result;
    }

    // From the center to one end.
    private static double[] HalfFilter(int period) => [.. Enumerable.Range(0, ZeroCrossings * period + 1).Select(tap =>
    {
        var x = (double)tap / period;
        return (tap == 0 ? 1 : double.SinPi(x) / (Math.PI * x)) * Bessel(Beta * Math.Sqrt(1 - x * x / (ZeroCrossings * ZeroCrossings)));
    })];

    // The power series of the modified Bessel function of order 0.
    private static double Bessel(double x)
    {
        var (sum, term) = (1.0, 1.0);
        for (var k = 1; term > 1e-12; k++)
            sum += term *= x * x / (4 * k * k);
        return sum;
    }
}
