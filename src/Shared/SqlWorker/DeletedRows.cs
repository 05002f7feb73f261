using System.Collections;

namespace Cluster.Shared;

/// <summary>The row numbers in a Delta Lake deletion vector, which is a 64-bit Roaring bitmap in the portable format.</summary>
internal sealed class DeletedRows
{
    private const int Magic = 1681511377;
    private const int CookieWithoutRuns = 12346;
    private const int CookieWithRuns = 12347;
    private const int ContainerRows = 1 << 16;
    private const int MaxArrayLength = 4096;

    private readonly Dictionary<long, BitArray> _containers = [];

    /// <exception cref="InvalidDataException">The bytes are not a deletion vector.</exception>
    public DeletedRows(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            for (var left = reader.ReadInt32() == Magic ? reader.ReadInt64() : throw Unknown(); left > 0; left--)
                ReadBitmap(reader, (long)reader.ReadUInt32() << 16);
        }
        catch (Exception e) when (e is EndOfStreamException or ArgumentException)
        {
            throw Unknown();
        }
    }

    public long Count { get; private set; }

    public bool Contains(long row) => _containers.TryGetValue(row >> 16, out var rows) && rows[(ushort)row];

    private static InvalidDataException Unknown() => new("It is not a Roaring bitmap.");

    private void ReadBitmap(BinaryReader reader, long prefix)
    {
        var cookie = reader.ReadUInt32();
        var hasRuns = (ushort)cookie == CookieWithRuns;
        var count = hasRuns ? (int)(cookie >> 16) + 1 : cookie == CookieWithoutRuns ? reader.ReadInt32() : throw Unknown();
        var isRun = new BitArray(reader.ReadBytes(hasRuns ? (count + 7) / 8 : 0));
        var headers = new List<(ushort Key, int Rows)>();
        while (headers.Count < count)
            headers.Add((reader.ReadUInt16(), reader.ReadUInt16() + 1));

        // Skip the containers' offsets.
        reader.BaseStream.Position += !hasRuns || count >= 4 ? 4 * count : 0;
        foreach (var (index, (key, length)) in headers.Index())
        {
            var (runs, bitmap) = (hasRuns && isRun[index], new byte[ContainerRows / 8]);
            var entries = runs ? reader.ReadUInt16() : length <= MaxArrayLength ? length : 0;
            reader.BaseStream.ReadExactly(entries == 0 ? bitmap : []);
            var rows = _containers[prefix + key] = new BitArray(bitmap);
            for (; entries > 0; entries--)
            {
                for (int row = reader.ReadUInt16(), last = row + (runs ? reader.ReadUInt16() : 0); row <= last; row++)
                    rows[row] = true;
            }

            Count += length;
        }
    }
}
