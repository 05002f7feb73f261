using System.IO.Compression;

namespace Cluster.Silo.Files;

/// <summary>
/// Decompresses gzip and detects truncation, which <see cref="GZipStream"/> treats as a normal end. A sentinel gzip member is appended to
/// the input. Its content appears at the end of the output only if the file's last member was complete.
/// </summary>
internal sealed class GzipText : ReadStream
{
    private const int BufferBytes = 64 * 1024;
    private static readonly byte[] Seal = "cluster: the file before this one was whole"u8.ToArray();
    private static readonly byte[] SealMember = Compress(Seal);
    private readonly string _path;
    private readonly GZipStream _text;
    private readonly byte[] _buffer = new byte[BufferBytes];
    private int _from;
    private int _to;

    /// <param name="compressed">The file's bytes.</param>
    /// <param name="path">The file, for errors.</param>
    public GzipText(Stream compressed, string path)
    {
        _path = path;
        _text = new GZipStream(new SealedStream(compressed), CompressionMode.Decompress);
    }

    /// <exception cref="InputException">The file is damaged or was cut off.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_to - _from <= Seal.Length)
        {
            _buffer.AsSpan(_from, _to - _from).CopyTo(_buffer);
            _to -= _from;
            _from = 0;
            _to += Decompress(_buffer.AsSpan(_to));
        }

        if (_to - _from <= Seal.Length)
            return _buffer.AsSpan(_from, _to - _from).SequenceEqual(Seal) ? 0 : throw Damaged(null);

        var length = Math.Min(buffer.Length, _to - _from - Seal.Length);
        _buffer.AsSpan(_from, length).CopyTo(buffer);
        _from += length;
        return length;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _text.Dispose();

        base.Dispose(disposing);
    }

    private int Decompress(Span<byte> buffer)
    {
        try
        {
            return _text.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        }
        catch (InvalidDataException e)
        {
            throw Damaged(e);
        }
    }

    private InputException Damaged(Exception? cause) =>
        new($"The input file {_path} is damaged, or was cut off: it cannot be decompressed to its end. 'gzip -t' checks it.", cause);

    private static byte[] Compress(byte[] content)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
            gzip.Write(content);

        return compressed.ToArray();
    }

    /// <summary>A stream followed by the sentinel member.</summary>
    private sealed class SealedStream(Stream compressed) : ReadStream
    {
        private int _sealed = -1;

        public override int Read(Span<byte> buffer)
        {
            if (_sealed < 0)
            {
                var read = compressed.Read(buffer);
                if (read > 0 || buffer.IsEmpty)
                    return read;

                _sealed = 0;
            }

            var length = Math.Min(buffer.Length, SealMember.Length - _sealed);
            SealMember.AsSpan(_sealed, length).CopyTo(buffer);
            _sealed += length;
            return length;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                compressed.Dispose();

            base.Dispose(disposing);
        }
    }
}
