using ZstdSharp;

namespace Cluster.Formats;

/// <summary>Decompresses zstd. The error for a corrupt or truncated file includes its path.</summary>
/// <param name="compressed">The file's bytes.</param>
/// <param name="path">The file, for errors.</param>
internal sealed class ZstdText(Stream compressed, string path) : ReadStream
{
    private readonly DecompressionStream _text = new(compressed, checkEndOfStream: true, leaveOpen: false);

    /// <exception cref="TableException">The file is damaged or was cut off.</exception>
    public override int Read(Span<byte> buffer)
    {
        try
        {
            return _text.Read(buffer);
        }
        catch (Exception e) when (e is ZstdException or EndOfStreamException)
        {
            throw TableException.Undecompressed(path, "zstd", e);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _text.Dispose();

        base.Dispose(disposing);
    }
}
