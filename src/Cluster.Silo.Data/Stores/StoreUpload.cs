using System.Buffers;
using Cluster.Formats;

namespace Cluster.Silo.Stores;

/// <summary>
/// Writes a file of any size with one part in memory. Readers see the old file until <see cref="CommitAsync"/>. Disposing the stream
/// before that discards what was written.
/// </summary>
internal sealed class StoreUpload(FileStore store, string key, CancellationToken lifetime) : ForwardStream
{
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The shared pool would keep a part for every thread.</summary>
    private static readonly ArrayPool<byte> Parts = ArrayPool<byte>.Create(FileStore.PartBytes, maxArraysPerBucket: 4);

    private readonly List<string> _tags = [];
    private byte[] _part = [];
    private int _partLength;
    private long _length;
    private bool _isPrepared;
    private bool _isBroken;
    private bool _isDisposed;
    private StoredFile? _committed;

    /// <summary>The ID of the upload. Null while the content fits one part, which a single request writes.</summary>
    public string? Id { get; private set; }

    public override bool CanWrite => !_isPrepared && !_isDisposed;

    public override long Length => _length;

    public override long Position
    {
        get => _length;
        set => throw new NotSupportedException();
    }

    private ReadOnlyMemory<byte> Part => _part.AsMemory(0, _partLength);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!(buffer = buffer[Take(buffer)..]).IsEmpty)
            SendPartAsync().GetAwaiter().GetResult();
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!(buffer = buffer[Take(buffer.Span)..]).IsEmpty)
            await SendPartAsync().ConfigureAwait(false);
    }

    /// <summary>Finishes writing, so that the commit needs only one more write request.</summary>
    public async Task PrepareAsync()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ThrowIfBroken();
        _isPrepared = true;
        if (Id is not null && _partLength > 0)
            await SendPartAsync().ConfigureAwait(false);
    }

    /// <summary>Replaces the file. Idempotent.</summary>
    public async Task<StoredFile> CommitAsync()
    {
        if (_committed is not null)
            return _committed;

        await PrepareAsync().ConfigureAwait(false);
        if (Id is not null)
            return _committed = await store.CompleteAsync(key, Id, _tags, lifetime).ConfigureAwait(false);

        await store.PutAsync(key, Part, lifetime).ConfigureAwait(false);
        return _committed = await store.FindWrittenAsync(key, lifetime).ConfigureAwait(false);
    }

    public override async ValueTask DisposeAsync()
    {
        await AbortAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        AbortAsync().GetAwaiter().GetResult();

        // After a failure, a request may still be reading the array.
        if (_committed is not null)
            Parts.Return(Interlocked.Exchange(ref _part, []));

        base.Dispose(disposing);
    }

    private int Take(ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(!CanWrite, this);
        var count = Math.Min(bytes.Length, FileStore.PartBytes - _partLength);
        _part = _part.Length > 0 ? _part : Parts.Rent(FileStore.PartBytes);
        bytes[..count].CopyTo(_part.AsSpan(_partLength));
        _partLength += count;
        _length += count;
        return count;
    }

    private async Task SendPartAsync()
    {
        ThrowIfBroken();
        _isBroken = true;
        lifetime.ThrowIfCancellationRequested();

        // Canceling this request could lose the ID of an upload that the store has opened.
        Id ??= await store.BeginAsync(key, CancellationToken.None).ConfigureAwait(false);
        _tags.Add(await store.PutPartAsync(key, Id, _tags.Count + 1, Part, lifetime).ConfigureAwait(false));
        _partLength = 0;
        _isBroken = false;
    }

    /// <summary>A write that failed has lost some of its bytes, so the file must never be committed.</summary>
    private void ThrowIfBroken()
    {
        if (_isBroken)
            throw new StoreException($"A part of {store.PathOf(key)} could not be sent. Write the file again.") { IsTransient = true };
    }

    private async Task AbortAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true) || _committed is not null || Id is null)
            return;

        using var timeout = new CancellationTokenSource(AbortTimeout);
        try
        {
            await store.AbortAsync(key, Id, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            // The caller is handling the failure that ended the upload. No reader sees the parts that remain.
        }
    }
}
