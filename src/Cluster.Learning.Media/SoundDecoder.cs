using Cluster.Learning.Running;
using NAudio.Wave;

namespace Cluster.Learning.Media;

/// <summary>Decodes a WAV file with NAudio into samples or a mel spectrogram.</summary>
internal static class SoundDecoder
{
    /// <summary>Floating-point samples may exceed 1 a little. Far more means that integers were saved without scaling.</summary>
    private const int Loudest = 100;

    /// <inheritdoc cref="MediaDecoders.Decode"/>
    public static float[] Decode(byte[] file, SoundFormat format, List<string> warnings)
    {
        using var reader = Open(file);
        var stored = reader.WaveFormat.AsStandardWaveFormat();
        if ((stored.Encoding, stored.BitsPerSample)
            is not ((WaveFormatEncoding.Pcm, 8 or 16 or 24 or 32) or (WaveFormatEncoding.IeeeFloat, 32 or 64)))
        {
            throw new InvalidDataException($"is encoded as {stored.Encoding} with {stored.BitsPerSample} bits, not as PCM or float.");
        }
        if (stored.Channels < 1 || reader.BlockAlign != stored.Channels * stored.BitsPerSample / 8)
            throw new InvalidDataException("has a damaged header.");
        if (stored.SampleRate is < SoundFormat.LowestRate or > SoundFormat.HighestRate)
            throw new InvalidDataException($"has a rate outside {SoundFormat.LowestRate:N0} to {SoundFormat.HighestRate:N0} Hz.");

        // The resampler looks a little beyond the end.
        var wanted = (int)Math.Ceiling((double)format.Samples * stored.SampleRate / format.SampleRate);
        using var raw = new RawSourceWaveStream(reader, stored);
        var samples = ReadMono(raw.ToSampleProvider(), wanted + stored.SampleRate / 50);
        if (samples.Length == 0)
            throw new InvalidDataException("has no samples.");
        if (!Array.TrueForAll(samples, sample => Math.Abs(sample) <= Loudest))
            throw new InvalidDataException("has samples that are NaN, or far outside -1 to 1.");
        if (samples.Length > wanted)
            warnings.Add("is longer than SoundOptions.Seconds. Only its beginning is read.");
        // Not an error: programs that write to a pipe cannot know the length. Some omit the byte that pads an odd length.
        else if (file.StartsWith("RIFF"u8) && BitConverter.ToUInt32(file, 4) + 7L > file.Length)
            warnings.Add("is shorter than its header says, and may be incomplete.");

        samples = Resampler.Resample(samples, stored.SampleRate, format.SampleRate, format.Samples);
        return format.MelBands == 0 ? samples : MelSpectrogram.Of(samples, format);
    }

    private static WaveFileReader Open(byte[] file)
    {
        try
        {
            return new WaveFileReader(new MemoryStream(file));
        }
        catch (Exception e) when (e is FormatException or IOException or InvalidDataException or ArgumentException)
        {
            throw new InvalidDataException("is not a WAV file, or has a damaged header.", e);
        }
    }

    private static float[] ReadMono(ISampleProvider sound, int max)
    {
        var channels = sound.WaveFormat.Channels;
        var (mono, buffer) = (new List<float>(), new float[256 * channels]);
        while (mono.Count < max && sound.Read(buffer) is > 0 and var read)
        {
            for (var first = 0; first + channels <= read; first += channels)
            {
                var sum = 0f;
                foreach (var sample in buffer.AsSpan(first, channels))
                    sum += sample;
                mono.Add(sum / channels);
            }
        }
        return [.. mono];
    }
}
