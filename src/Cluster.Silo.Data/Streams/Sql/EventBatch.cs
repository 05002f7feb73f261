using System.Collections;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql;

/// <summary>Copies events into one buffer of JSON lines. As a collection, it has only the events of the current read.</summary>
internal sealed class EventBatch : ICollection<SqlEvent>, IDisposable
{
    private readonly PooledBytes _lines = new(16 << 20);

    public int Count { get; private set; }

    /// <summary>How many events all reads have added.</summary>
    public int Total { get; private set; }

    public int Length => _lines.Length;

    public ReadOnlyMemory<byte> Lines => _lines.Written;

    public bool IsReadOnly => false;

    public void BeginRead() => Count = 0;

    public void Add(SqlEvent item)
    {
        var line = _lines.Append(item.Json.Length + 1);
        item.Json.Span.CopyTo(line);
        line[^1] = (byte)'\n';
        (Count, Total) = (Count + 1, Total + 1);
    }

    public void Dispose() => _lines.Dispose();

    public void Clear() => throw new NotSupportedException();

    public bool Contains(SqlEvent item) => throw new NotSupportedException();

    public void CopyTo(SqlEvent[] array, int arrayIndex) => throw new NotSupportedException();

    public bool Remove(SqlEvent item) => throw new NotSupportedException();

    public IEnumerator<SqlEvent> GetEnumerator() => throw new NotSupportedException();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
