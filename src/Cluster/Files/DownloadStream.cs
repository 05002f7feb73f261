namespace Cluster.Files;

/// <summary>Reads one version of a file, a piece at a time.</summary>
internal sealed class DownloadStream(FileCalls calls, FileEntry file) : Stream
{
    private byte[] _piece = [];
    private long _pieceStart;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => file.Length;

    public override long Position
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            field = value;
        }
    }

    private bool NeedsPiece => Position < Length && (Position < _pieceStart || Position >= _pieceStart + _piece.Length);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (NeedsPiece)
            await FetchAsync(cancellationToken).ConfigureAwait(false);

        return Take(buffer.Span);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count)
    {
        if (NeedsPiece)
            Task.Run(() => FetchAsync(CancellationToken.None)).GetAwaiter().GetResult();

        return Take(buffer.AsSpan(offset, count));
    }

    public override long Seek(long offset, SeekOrigin origin) => Position = offset + origin switch
    {
        SeekOrigin.Begin => 0,
        SeekOrigin.Current => Position,
        SeekOrigin.End => Length,
        _ => throw new ArgumentOutOfRangeException(nameof(origin)),
    };

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async Task FetchAsync(CancellationToken cancellationToken)
    {
        var start = Position - (Position % IFilesGrain.PieceBytes);
        (_piece, _pieceStart) = (await calls.ReadAsync(file, start, cancellationToken).ConfigureAwait(false), start);
    }

    private int Take(Span<byte> buffer)
    {
        var rest = Position < Length ? _piece.AsSpan((int)(Position - _pieceStart)) : [];
        var count = Math.Min(rest.Length, buffer.Length);
        rest[..count].CopyTo(buffer);
        Position += count;
        return count;
    }
}
