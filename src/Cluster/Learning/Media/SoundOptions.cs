namespace Cluster.Learning;

/// <summary>Describes how a sound is converted to a tensor. Its channels are averaged.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SoundOptions")]
public sealed record SoundOptions
{
    /// <summary>Gets the length in seconds. Shorter sounds are padded with silence, and longer ones are cut. The default is 1.</summary>
    [Id(0)]
    public double Seconds { get; init; } = 1;

    /// <summary>Gets the rate to which sounds are resampled, in hertz. The default is 16,000.</summary>
    [Id(1)]
    public int SampleRate { get; init; } = 16_000;

    /// <summary>
    /// Gets the number of bands of a log-mel spectrogram with the shape (bands, frames). A frame has 512 samples, and one begins every
    /// 256 samples. With 0, the numbers are the samples themselves, from -1 to 1. The default is 40.
    /// </summary>
    [Id(2)]
    public int MelBands { get; init; } = 40;
}
