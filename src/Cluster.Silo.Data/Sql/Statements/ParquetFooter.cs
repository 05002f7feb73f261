using System.Text;

namespace Cluster.Silo.Sql.Statements;

/// <summary>
/// The footer of a Parquet file that DuckDB has written, for joining such files. Pages can move as they are, because only the footer has
/// their positions. Parquet.Net's reader and writer of Thrift's compact protocol are internal.
/// </summary>
internal sealed class ParquetFooter
{
    // The types of the compact protocol.
    private const int Int8 = 3;
    private const int Int16 = 4;
    private const int Int64 = 6;
    private const int Float64 = 7;
    private const int Binary = 8;
    private const int List = 9;
    private const int Struct = 12;

    /// <summary>A list with this count in its first byte has its real count after that.</summary>
    private const int LongList = 15;

    // Paths of field IDs in parquet.thrift, with two digits for each level below FileMetaData.
    private const long NumRows = 3;
    private const long RowGroups = 4;

    /// <summary>The offsets of a row group, a column chunk, and the chunk's data, index and dictionary pages and Bloom filter.</summary>
    private static readonly long[] Offsets = [4_05, 4_01_02, 4_01_03_09, 4_01_03_10, 4_01_03_11, 4_01_03_14];

    /// <summary>A page index has offsets outside the footer, and ordinals would repeat. DuckDB writes neither for these files.</summary>
    private static readonly long[] Unmovable = [4_01_04, 4_01_06, 4_07];

    private readonly List<byte> _rest = [];
    private readonly List<byte> _groups = [];
    private int _rowsAt;
    private int _groupsAt;
    private long _rows;
    private int _groupCount;
    private bool _isUnmovable;

    public static ReadOnlySpan<byte> Magic => "PAR1"u8;

    /// <summary>Removes a file's footer and returns it, with all offsets shifted. Leaves the stream at the first page.</summary>
    public static ParquetFooter Cut(Stream file, long shift)
    {
        using var reader = new BinaryReader(file, Encoding.UTF8, leaveOpen: true);
        var end = file.Seek(-sizeof(int) - Magic.Length, SeekOrigin.End);
        var start = file.Position = end - reader.ReadInt32();
        using var thrift = new BinaryReader(new MemoryStream(reader.ReadBytes((int)(end - start))));
        var footer = new ParquetFooter();
        footer.Copy(thrift, footer._rest, Struct, path: 0, shift);
        file.SetLength(start);
        file.Position = Magic.Length;
        return footer;
    }

    /// <summary>Adds another file's row groups. Returns false if the footers differ in anything else, such as the schema.</summary>
    public bool TryAdd(ParquetFooter other)
    {
        _groups.AddRange(other._groups);
        (_rows, _groupCount) = (_rows + other._rows, _groupCount + other._groupCount);
        return !other._isUnmovable && _rest.SequenceEqual(other._rest);
    }

    public void WriteTo(Stream file)
    {
        var bytes = _rest[.._rowsAt];
        AddNumber(bytes, _rows << 1);
        bytes.AddRange(_rest[_rowsAt.._groupsAt]);
        AddListHead(bytes, Struct, _groupCount);
        byte[] footer = [.. bytes, .. _groups, .. _rest[_groupsAt..]];
        using var writer = new BinaryWriter(file, Encoding.UTF8, leaveOpen: true);
        writer.Write(footer);
        writer.Write(footer.Length);
        writer.Write(Magic);
    }

    private static void AddNumber(List<byte> bytes, long number)
    {
        for (; (ulong)number >= 0x80; number >>>= 7)
            bytes.Add((byte)(number | 0x80));

        bytes.Add((byte)number);
    }

    private static void AddListHead(List<byte> bytes, int type, int count)
    {
        bytes.Add((byte)((Math.Min(count, LongList) << 4) | type));
        if (count >= LongList)
            AddNumber(bytes, count);
    }

    private static long CopyNumber(BinaryReader from, List<byte> to)
    {
        var number = from.Read7BitEncodedInt64();
        AddNumber(to, number);
        return number;
    }

    /// <summary>Copies one value. A signed integer that is not negative is stored doubled.</summary>
    private void Copy(BinaryReader from, List<byte> to, int type, long path, long shift)
    {
        _isUnmovable |= Unmovable.Contains(path);
        switch (type)
        {
            case < Int8:
                // The type of a boolean field is its value.
                break;
            case Int64 when path == NumRows:
                (_rowsAt, _rows) = (to.Count, from.Read7BitEncodedInt64() >> 1);
                break;
            case >= Int16 and <= Int64:
                var number = from.Read7BitEncodedInt64();
                AddNumber(to, number != 0 && Offsets.Contains(path) ? number + (shift << 1) : number);
                break;
            case Int8 or Float64 or Binary:
                to.AddRange(from.ReadBytes(type == Binary ? (int)CopyNumber(from, to) : type == Int8 ? 1 : sizeof(double)));
                break;
            case List:
                CopyList(from, to, path, shift);
                break;
            case Struct:
                for (long id = 0; from.ReadByte() is not 0 and var head;)
                {
                    to.Add(head);
                    id = head >> 4 == 0 ? CopyNumber(from, to) >> 1 : id + (head >> 4);
                    Copy(from, to, head & 0x0F, (path * 100) + id, shift);
                }

                to.Add(0);
                break;
            default:
                throw new InvalidDataException($"The query worker wrote a Parquet footer with the unknown Thrift type {type}.");
        }
    }

    private void CopyList(BinaryReader from, List<byte> to, long path, long shift)
    {
        var head = from.ReadByte();
        var count = head >> 4 == LongList ? from.Read7BitEncodedInt() : head >> 4;
        if (path == RowGroups)
            (_groupsAt, _groupCount, to) = (to.Count, count, _groups);
        else
            AddListHead(to, head & 0x0F, count);

        for (var item = 0; item < count; item++)
        {
            // In a list, a boolean takes a byte.
            Copy(from, to, Math.Max(Int8, head & 0x0F), path, shift);
        }
    }
}
