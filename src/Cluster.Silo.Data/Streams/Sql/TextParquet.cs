using System.Buffers.Binary;
using System.Text;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql;

/// <summary>
/// Builds a Parquet file of nullable strings, named c0, c1 and so on, with one plain page each. Parquet.Net would need them in UTF-16.
/// </summary>
internal sealed class TextParquet(int columns, int rows) : IDisposable
{
    /// <summary>Types of Thrift's compact protocol.</summary>
    private const byte I32 = 5, I64 = 6, Binary = 8, Sequence = 9, Structure = 12;

    /// <summary>Values of Parquet's enums.</summary>
    private const int DataPage = 0, Plain = 0, Rle = 3, ByteArray = 6, Optional = 1, Utf8 = 0, Uncompressed = 0;

    private readonly PooledBytes _file = new(1 << 20);

    private readonly (PooledBytes Values, byte[] Present)[] _columns =
        [.. Enumerable.Range(0, columns).Select(_ => (new PooledBytes(16 * rows / columns), new byte[(rows + 7) / 8]))];

    /// <summary>Sets a value that is not null. A column takes its rows in order, each at most once.</summary>
    public void Add(int column, int row, ReadOnlySpan<byte> text)
    {
        var (values, present) = _columns[column];
        var to = values.Append(sizeof(int) + text.Length);
        BinaryPrimitives.WriteInt32LittleEndian(to, text.Length);
        text.CopyTo(to[sizeof(int)..]);
        present[row >> 3] |= (byte)(1 << (row & 7));
    }

    /// <summary>Sets consecutive columns to some <see cref="TextValues"/>.</summary>
    public void AddValues(int column, int row, ReadOnlySpan<byte> encoded)
    {
        for (var values = new TextValues(encoded); values.MoveNext(); column++)
        {
            if (values.HasText)
                Add(column, row, values.Text);
        }
    }

    /// <summary>Returns the file, which is valid until this is disposed.</summary>
    public ReadOnlyMemory<byte> Complete()
    {
        List<Value> schema = [Struct((4, Text("events")), (5, Int(_columns.Length)))], chunks = [];
        _file.Write("PAR1"u8);
        foreach (var (values, present) in _columns)
        {
            // The definition levels are a single bit-packed run.
            var (start, name, run) = (_file.Length, Text($"c{chunks.Count}"), Varint((present.Length * 2L) + 1));
            var size = Int(sizeof(int) + run.Length + present.Length + values.Length);
            var page = Struct((1, Int(rows)), (2, Int(Plain)), (3, Int(Rle)), (4, Int(Rle)));
            _file.Write(Struct((1, Int(DataPage)), (2, size), (3, size), (5, page)).Bytes);
            BinaryPrimitives.WriteInt32LittleEndian(_file.Append(sizeof(int)), run.Length + present.Length);
            _file.Write(run);
            _file.Write(present);
            _file.Write(values.Written.Span);
            schema.Add(Struct((1, Int(ByteArray)), (3, Int(Optional)), (4, name), (6, Int(Utf8))));
            chunks.Add(Struct((2, Long(start)), (3, Struct(
                (1, Int(ByteArray)), (2, ListOf([Int(Plain), Int(Rle)])), (3, ListOf([name])), (4, Int(Uncompressed)), (5, Long(rows)),
                (6, Long(_file.Length - start)), (7, Long(_file.Length - start)), (9, Long(start))))));
        }

        var group = Struct((1, ListOf(chunks)), (2, Long(_file.Length)), (3, Long(rows)));
        var footer = Struct((1, Int(1)), (2, ListOf(schema)), (3, Long(rows)), (4, ListOf([group]))).Bytes;
        _file.Write(footer);
        BinaryPrimitives.WriteInt32LittleEndian(_file.Append(sizeof(int)), footer.Length);
        _file.Write("PAR1"u8);
        return _file.Written;
    }

    public void Dispose()
    {
        _file.Dispose();
        Array.ForEach(_columns, column => column.Values.Dispose());
    }

    private static byte[] Varint(long number) => number < 0x80 ? [(byte)number] : [(byte)(number | 0x80), .. Varint(number >> 7)];

    private static Value Int(int number) => new(I32, Varint(number * 2L));

    private static Value Long(int number) => new(I64, Varint(number * 2L));

    private static Value Text(string ascii) => new(Binary, [.. Varint(ascii.Length), .. Encoding.ASCII.GetBytes(ascii)]);

    private static Value ListOf(List<Value> items) =>
        new(Sequence, [(byte)(0xF0 | items[0].Type), .. Varint(items.Count), .. items.SelectMany(item => item.Bytes)]);

    /// <summary>The IDs are those of parquet.thrift.</summary>
    private static Value Struct(params (int Id, Value Value)[] fields) =>
        new(Structure, [.. fields.SelectMany(one => (byte[])[one.Value.Type, .. Int(one.Id).Bytes, .. one.Value.Bytes]), 0]);

    private sealed record Value(byte Type, byte[] Bytes);
}
