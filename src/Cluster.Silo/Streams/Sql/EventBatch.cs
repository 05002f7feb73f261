using System.Buffers;
using System.Collections;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Copies events into one buffer of JSON lines. As a collection, it has only the events of the current read.</summary>
internal sealed class EventBatch : ICollection<SqlEvent>, IDisposable
{
    private byte[] _buffer = [];

    public int Count { get; private set; }

    /// <summary>How many events all reads have added.</summary>
    public int Total { get; private set; }

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Lines => _buffer.AsMemory(0, Length);

    public bool IsReadOnly => false;

    public void BeginRead() => Count = 0;

    public void Add(SqlEvent item)
    {
        var end = checked(Length + item.Json.Length);
        if (end >= _buffer.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(end + 1, 16 << 20));
            Lines.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        item.Json.Span.CopyTo(_buffer.AsSpan(Length));
        _buffer[end] = (byte)'\n';
        (Length, Count, Total) = (end + 1, Count + 1, Total + 1);
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    public void Clear() => throw new NotSupportedException();

    public bool Contains(SqlEvent item) => throw new NotSupportedException();

    public void CopyTo(SqlEvent[] array, int arrayIndex) => throw new NotSupportedException();

    public bool Remove(SqlEvent item) => throw new NotSupportedException();

    public IEnumerator<SqlEvent> GetEnumerator() => throw new NotSupportedException();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
