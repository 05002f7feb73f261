using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>This silo's media decoders. The base class has none; the optional package provides a subclass.</summary>
internal abstract class MediaDecoders : IProcessLocal
{
    public static MediaDecoders None { get; } = new NoDecoders();

    /// <exception cref="TableException">This silo has no decoders.</exception>
    public virtual void ThrowIfMissing() => throw Missing();

    /// <summary>Decodes a file to numbers. Thread-safe.</summary>
    /// <param name="file">The content of the file.</param>
    /// <param name="format">The target format.</param>
    /// <param name="warnings">Receives warnings about dropped or changed content, as sentences without their subject.</param>
    /// <exception cref="InvalidDataException">The file cannot be decoded. The message is such a sentence.</exception>
    public virtual float[] Decode(byte[] file, MediaFormat format, List<string> warnings) => throw Missing();

    private static TableException Missing() => new(
        "A silo cannot decode images and sounds. Add the package Cluster.Learning.Media to all silos, and call siloBuilder.AddMedia().");

    private sealed class NoDecoders : MediaDecoders;
}
