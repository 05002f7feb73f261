using System.Collections;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>The rows of a result. Each row is decoded on access, so a large result stays in memory only in its encoded form.</summary>
internal sealed class SqlRows : IReadOnlyList<IReadOnlyList<object?>>
{
    private readonly byte[] _bytes;
    private readonly int _columns;
    private readonly int[] _starts;

    /// <param name="bytes">The whole result, see <see cref="SqlTable.Read"/>.</param>
    /// <param name="start">The offset of the first cell.</param>
    /// <param name="columns">The number of columns.</param>
    /// <param name="count">The number of rows.</param>
    public SqlRows(byte[] bytes, int start, int columns, int count)
    {
        (_bytes, _columns, _starts) = (bytes, columns, new int[count]);
        var stream = At(start);
        using var reader = new BinaryReader(stream);
        for (var row = 0; row < count; row++)
        {
            _starts[row] = (int)stream.Position;
            Read(reader);
        }
    }

    public int Count => _starts.Length;

    public IReadOnlyList<object?> this[int index]
    {
        get
        {
            using var reader = new BinaryReader(At(_starts[index]));
            return Read(reader);
        }
    }

    public IEnumerator<IReadOnlyList<object?>> GetEnumerator()
    {
        using var reader = new BinaryReader(At(Count == 0 ? 0 : _starts[0]));
        for (var row = 0; row < Count; row++)
            yield return Read(reader);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private MemoryStream At(int position) => new(_bytes) { Position = position };

    private object?[] Read(BinaryReader reader)
    {
        var row = new object?[_columns];
        for (var i = 0; i < row.Length; i++)
            row[i] = SqlValues.Read(reader);

        return row;
    }
}
