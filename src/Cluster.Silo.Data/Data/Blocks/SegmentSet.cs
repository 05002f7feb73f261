using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Data.Blocks;

/// <summary>
/// One task's output: a list of blocks for each segment (a reduce partition, or one sort order of a reduce output). Blocks stay in memory
/// while the silo's budget allows, and otherwise spill to one file. Written by one thread, then read concurrently.
/// </summary>
internal sealed class SegmentSet : IDisposable
{
    private readonly BlockMemory _memory;
    private readonly WorkFolder _folder;
    private readonly List<Block>[] _segments;
    private readonly Lock _gate = new();
    private SafeFileHandle? _file;
    private long _fileLength;
    private long _reserved;
    private bool _disposed;

    internal SegmentSet(int segments, BlockMemory memory, WorkFolder folder)
    {
        _memory = memory;
        _folder = folder;
        _segments = new List<Block>[segments];
        for (var i = 0; i < segments; i++)
            _segments[i] = [];
    }

    /// <summary>Bytes in all segments.</summary>
    public long Bytes { get; private set; }

    public long SpilledBytes => _fileLength;

    public int BlockCount(int segment) => _segments[segment].Count;

    /// <summary>Adds a block to a segment; its bytes are copied.</summary>
    public void Append(int segment, ReadOnlySpan<byte> bytes)
    {
        _memory.LimitGarbage();
        Bytes += bytes.Length;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_memory.TryReserve(bytes.Length))
            {
                _reserved += bytes.Length;
                _segments[segment].Add(new Block(bytes.ToArray(), 0, bytes.Length));
                return;
            }

            _file ??= _folder.CreateFile();
            RandomAccess.Write(_file, bytes, _fileLength);
            _segments[segment].Add(new Block(null, _fileLength, bytes.Length));
            _fileLength += bytes.Length;
        }
    }

    /// <summary>The bytes of a block.</summary>
    /// <exception cref="ObjectDisposedException">The output was discarded.</exception>
    public byte[] Read(int segment, int block) => Read(_segments[segment][block]);

    /// <summary>Empties a segment, and yields the blocks that it had. The writer may refill the segment meanwhile.</summary>
    public IEnumerable<byte[]> Drain(int segment)
    {
        var blocks = new Queue<Block>(_segments[segment]);
        _segments[segment].Clear();
        while (blocks.TryDequeue(out var block))
        {
            Bytes -= block.Length;
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                var held = block.Memory?.Length ?? 0;
                _reserved -= held;
                _memory.Release(held);
            }

            yield return Read(block);
        }
    }

    /// <summary>As <see cref="Read(int, int)"/>, for callers that must not block.</summary>
    /// <exception cref="ObjectDisposedException">The output was discarded.</exception>
    public async ValueTask<byte[]> ReadAsync(int segment, int block, CancellationToken cancellationToken)
    {
        _memory.LimitGarbage();
        var (memory, offset, length) = _segments[segment][block];
        if (memory is not null)
            return memory;

        var bytes = new byte[length];
        for (var read = 0; read < length;)
            read += OrThrow(await RandomAccess.ReadAsync(_file!, bytes.AsMemory(read), offset + read, cancellationToken));

        return bytes;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_disposed)
            {
                _disposed = true;
                _memory.Release(_reserved);
                _file?.Dispose();
            }
        }
    }

    private static int OrThrow(int read) =>
        read > 0 ? read : throw new EndOfStreamException("A file in the work folder was truncated by another process.");

    private byte[] Read(Block block)
    {
        _memory.LimitGarbage();
        var (memory, offset, length) = block;
        if (memory is not null)
            return memory;

        var bytes = new byte[length];
        for (var read = 0; read < length;)
            read += OrThrow(RandomAccess.Read(_file!, bytes.AsSpan(read), offset + read));

        return bytes;
    }

    private readonly record struct Block(byte[]? Memory, long Offset, int Length);
}
