using System.Collections;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Cluster.Shared;

/// <summary>The row numbers in a Delta Lake deletion vector, which is a 64-bit Roaring bitmap in the portable format.</summary>
internal sealed class DeletedRows
{
    private const int Magic = 1681511377;
    private const int CookieWithoutRuns = 12346;
    private const int CookieWithRuns = 12347;
    private const int ContainerRows = 1 << 16;
    private const int MaxArrayLength = 4096;

    private readonly Dictionary<long, ulong[]> _containers = [];

    public DeletedRows()
    {
    }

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

    public bool Contains(long row) => _containers.TryGetValue(row >> 16, out var words) && (words[WordOf(row)] & BitOf(row)) != 0;

    public void Add(long row)
    {
        var words = CollectionsMarshal.GetValueRefOrAddDefault(_containers, row >> 16, out _) ??= new ulong[ContainerRows / 64];
        Count += (words[WordOf(row)] & BitOf(row)) == 0 ? 1 : 0;
        words[WordOf(row)] |= BitOf(row);
    }

    public IEnumerable<long> InOrder() =>
        _containers.OrderBy(container => container.Key).SelectMany(one => RowsIn(one.Value).Select(row => (one.Key << 16) + row));

    public byte[] ToBytes()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        var bitmaps = _containers.OrderBy(container => container.Key).GroupBy(container => container.Key >> 16).ToList();
        writer.Write(Magic);
        writer.Write((long)bitmaps.Count);
        foreach (var bitmap in bitmaps)
        {
            writer.Write((uint)bitmap.Key);
            WriteBitmap(writer, [.. bitmap.Select(one => ((ushort)one.Key, one.Value, one.Value.Sum(BitOperations.PopCount)))]);
        }

        return bytes.ToArray();
    }

    private static int WordOf(long row) => (ushort)row >> 6;

    private static ulong BitOf(long row) => 1UL << (int)(row & 63);

    private static IEnumerable<ushort> RowsIn(ulong[] words)
    {
        for (var index = 0; index < words.Length; index++)
        {
            for (var word = words[index]; word != 0; word &= word - 1)
                yield return (ushort)((index << 6) + BitOperations.TrailingZeroCount(word));
        }
    }

    private static void WriteBitmap(BinaryWriter writer, (ushort Key, ulong[] Words, int Rows)[] containers)
    {
        writer.Write(CookieWithoutRuns);
        writer.Write(containers.Length);
        foreach (var (key, _, rows) in containers)
        {
            writer.Write(key);
            writer.Write((ushort)(rows - 1));
        }

        var offset = 8 + (8 * containers.Length);
        foreach (var (_, _, rows) in containers)
        {
            writer.Write(offset);
            offset += sizeof(ushort) * Math.Min(rows, MaxArrayLength);
        }

        foreach (var (_, words, rows) in containers)
            writer.Write(rows > MaxArrayLength ? MemoryMarshal.AsBytes(words.AsSpan()) : MemoryMarshal.AsBytes<ushort>([.. RowsIn(words)]));
    }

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
            var (runs, words) = (hasRuns && isRun[index], _containers[prefix + key] = new ulong[ContainerRows / 64]);
            var entries = runs ? reader.ReadUInt16() : length <= MaxArrayLength ? length : 0;
            reader.BaseStream.ReadExactly(entries == 0 ? MemoryMarshal.AsBytes(words.AsSpan()) : []);
            for (; entries > 0; entries--)
            {
                for (int row = reader.ReadUInt16(), last = row + (runs ? reader.ReadUInt16() : 0); row <= last; row++)
                    words[row < ContainerRows ? WordOf(row) : throw Unknown()] |= BitOf(row);
            }

            Count += length;
        }
    }
}
