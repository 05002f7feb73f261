using System.Collections;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>The rows of a result. Each row is decoded on access, so a large result stays in memory only in its encoded form.</summary>
/// <param name="bytes">The whole result, see <see cref="SqlTable.Read"/>.</param>
/// <param name="start">The offset of the first cell.</param>
/// <param name="columns">The number of columns.</param>
/// <param name="count">The number of rows.</param>
internal sealed class SqlRows(byte[] bytes, int start, int columns, int count) : IReadOnlyList<IReadOnlyList<object?>>
{
    public int Count => count;

    /// <summary>The offset of each row. Finding them decodes all rows, which an enumeration does not need.</summary>
    private int[] Starts => field ??= FindStarts();

    public IReadOnlyList<object?> this[int index]
    {
        get
        {
            using var reader = new BinaryReader(At(Starts[index]));
            return Read(reader);
        }
    }

    public IEnumerator<IReadOnlyList<object?>> GetEnumerator()
    {
        using var reader = new BinaryReader(At(start));
        for (var row = 0; row < Count; row++)
            yield return Read(reader);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int[] FindStarts()
    {
        var starts = new int[count];
        using var reader = new BinaryReader(At(start));
        for (var row = 0; row < count; row++)
        {
            starts[row] = (int)reader.BaseStream.Position;
            Read(reader);
        }

        return starts;
    }

    private MemoryStream At(int position) => new(bytes) { Position = position };

    private object?[] Read(BinaryReader reader)
    {
        var row = new object?[columns];
        for (var i = 0; i < row.Length; i++)
            row[i] = SqlValues.Read(reader);

        return row;
    }
}
