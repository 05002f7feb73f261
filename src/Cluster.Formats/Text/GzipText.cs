using System.IO.Compression;

namespace Cluster.Formats;

/// <summary>
/// Decompresses gzip and detects truncation, which <see cref="GZipStream"/> treats as a normal end. Its switch UseStrictValidation is no
/// remedy in a user's process: it is read only once, and changes other libraries too. So one byte of padding follows the file. After a
/// whole file, GZipStream stops at that byte. After a truncated one, it decodes the byte or asks for more.
/// </summary>
internal sealed class GzipText : ReadStream
{
    private readonly Padded _file;
    private readonly GZipStream _text;
    private readonly string _path;

    /// <param name="compressed">The file's bytes.</param>
    /// <param name="path">The file, for errors.</param>
    public GzipText(Stream compressed, string path)
    {
        (_file, _path) = (new Padded(compressed), path);
        _text = new GZipStream(_file, CompressionMode.Decompress);
    }

    /// <exception cref="TableException">The file is damaged or was cut off.</exception>
    public override int Read(Span<byte> buffer)
    {
        try
        {
            // The text ends before the file if the header of a later member is damaged.
            var read = _text.Read(buffer);
            return buffer.IsEmpty || _file.HasEnded == (read == 0) ? read : throw new InvalidDataException();
        }
        catch (InvalidDataException e)
        {
            throw TableException.Undecompressed(_path, "gzip", e);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _text.Dispose();
        base.Dispose(disposing);
    }

    private sealed class Padded(Stream file) : ReadStream
    {
        public bool HasEnded { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            var read = HasEnded ? throw new InvalidDataException() : file.Read(buffer);
            if (read > 0 || buffer.IsEmpty)
                return read;

            (HasEnded, buffer[0]) = (true, 0);
            return 1;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                file.Dispose();
            base.Dispose(disposing);
        }
    }
}
