using System.Buffers;
using Cluster.Formats;
using Cluster.Storage;

namespace Cluster.Silo.Stores;

/// <summary>Reads a range of one version of a file. A truncated response is resumed, and never treated as the end of the file.</summary>
internal sealed class StoreReader(FileStore store, StoredFile file, long start, long length, CancellationToken lifetime) : ReadStream
{
    private const int FirstWindow = 64 << 10;
    private const int Attempts = 3;
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(60);

    private Stream? _response;
    private long _responseEnd;
    private long _position;

    /// <summary>The size of the next request. It grows while the caller reads without seeking.</summary>
    private long _window = FirstWindow;

    /// <summary>Whether the caller may read a backup, which has every register and state. Queries, jobs and streams may not.</summary>
    public bool ReadsBackups { get; init; }

    public override bool CanSeek => true;

    public override long Length => length;

    public override long Position
    {
        get => _position;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            if (value != _position)
            {
                CloseResponse();
                (_position, _window) = (value, FirstWindow);
            }
        }
    }

    /// <summary>Moves to a position, and announces how much the caller will read from there, so that one request fetches it.</summary>
    public void Expect(long position, long count) => (Position, _window) = (position, count);

    /// <summary>Requests the whole range now, which also checks the version.</summary>
    public async Task RequestAllAsync()
    {
        if (length > 0)
            await store.CallAsync(file.Key, "read", () => RequestAsync(length, lifetime), lifetime).ConfigureAwait(false);
        else
            await FindAsync(lifetime).ConfigureAwait(false);
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Current => _position, SeekOrigin.End => length, _ => 0 };

    public override int Read(Span<byte> buffer)
    {
        var rented = ArrayPool<byte>.Shared.Rent(Math.Min(buffer.Length, 1 << 20));
        var count = Read(rented, 0, Math.Min(buffer.Length, rented.Length));
        rented.AsSpan(0, count).CopyTo(buffer);
        ArrayPool<byte>.Shared.Return(rented);
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count, lifetime).GetAwaiter().GetResult();

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Fills the buffer unless the range ends, as a file does. Some libraries rely on that.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime, cancellationToken);
        var (filled, failures, isAtStart) = (0, 0, start + _position == 0);
        while (filled < buffer.Length && _position < length)
        {
            try
            {
                var rest = buffer[filled..];
                filled += await store.CallAsync(file.Key, "read", () => ReceiveAsync(rest, stop.Token), stop.Token).ConfigureAwait(false);
                failures = 0;
            }
            catch (StoreException e) when (e.IsTransient && ++failures < Attempts)
            {
                CloseResponse();
            }
        }

        if (!ReadsBackups && BackupMarks.Match(file.Key, buffer.Span[..(isAtStart ? filled : 0)]))
        {
            throw new StoreException(
                $"{store.PathOf(file.Key)} belongs to a backup, which queries, jobs and streams may not read. Leave it out of the path.");
        }

        return filled;
    }

    protected override void Dispose(bool disposing)
    {
        CloseResponse();
        base.Dispose(disposing);
    }

    private async Task<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var response = _response ?? await RequestAsync(Math.Max(buffer.Length, _window), cancellationToken).ConfigureAwait(false);
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stall.CancelAfter(StallTimeout);
        var wanted = (int)Math.Min(buffer.Length, _responseEnd - _position);
        var count = await response.ReadAsync(buffer[..wanted], stall.Token).ConfigureAwait(false);
        _position += count > 0 ? count : throw new EndOfStreamException("the response ended early");
        if (_position == _responseEnd)
            CloseResponse();

        return count;
    }

    private async Task<Stream> RequestAsync(long count, CancellationToken cancellationToken)
    {
        if (file.Version.Length == 0)
            file = await FindAsync(cancellationToken).ConfigureAwait(false);

        count = Math.Min(count, length - _position);
        (_responseEnd, _window) = (_position + count, Math.Min(count * 4, 16 << 20));
        return _response = await store.Driver.OpenAsync(file, start + _position, count, cancellationToken).ConfigureAwait(false)
            ?? throw StoreException.Changed(store.PathOf(file.Key));
    }

    private async Task<StoredFile> FindAsync(CancellationToken cancellationToken) =>
        await store.FindAsync(file.Key, cancellationToken).ConfigureAwait(false) is { } now && IsUnchanged(now)
            ? now
            : throw StoreException.Changed(store.PathOf(file.Key));

    private bool IsUnchanged(StoredFile now) => now.Length == file.Length && (file.Version.Length == 0 || now.Version == file.Version);

    private void CloseResponse()
    {
        _response?.Dispose();
        _response = null;
    }
}
