using Cluster.Learning.Running;
using NAudio.Dsp;
using static Cluster.Learning.Running.SoundFormat;

namespace Cluster.Learning.Media;

/// <summary>The logarithm of a sound's power in triangular bands, which are evenly spaced on HTK's mel scale.</summary>
internal static class MelSpectrogram
{
    private const double Silence = 1e-6;

    // The periodic Hann window, times the length by which NAudio divides.
    private static readonly float[] Window =
        [.. Enumerable.Range(0, Frame).Select(i => (float)(Frame * (0.5 - 0.5 * double.CosPi(2.0 * i / Frame))))];

    /// <summary>Returns the frames of each band in turn, lowest band first.</summary>
    public static float[] Of(float[] samples, SoundFormat format)
    {
        var (bands, frames, rate) = (format.MelBands, format.Shape[1], format.SampleRate);
        // In bins of the spectrum. A band rises from its edge to the next, and falls to the one after it.
        double[] edges =
            [.. Enumerable.Range(0, bands + 2).Select(i => 700 * (Math.Pow(1 + rate / 1400.0, i / (bands + 1.0)) - 1) * Frame / rate)];
        var fourier = new FftProcessor(Frame, FftWindowType.None);
        var (windowed, spectrum, values) = (new float[Frame], new Complex[fourier.SpectrumLength], new float[format.Values]);
        for (var frame = 0; frame < frames; frame++)
        {
            for (var i = 0; i < Frame; i++)
                windowed[i] = samples[frame * Hop + i] * Window[i];
            fourier.RealForward(windowed, spectrum);
            for (var band = 0; band < bands; band++)
                values[band * frames + frame] = (float)Math.Log(Power(spectrum, edges[band], edges[band + 1], edges[band + 2]) + Silence);
        }
        return values;
    }

    private static double Power(Complex[] spectrum, double low, double peak, double high)
    {
        var power = 0.0;
        for (var bin = (int)low + 1; bin < high; bin++)
        {
            var (real, imaginary) = ((double)spectrum[bin].Real, (double)spectrum[bin].Imaginary);
            power += Math.Min((bin - low) / (peak - low), (high - bin) / (high - peak)) * (real * real + imaginary * imaginary);
        }
        return power;
    }
}
