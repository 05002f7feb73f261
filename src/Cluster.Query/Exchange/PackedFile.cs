using System.Text.Json;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>
/// A file of packed rows: blocks, the columns as JSON, and a footer. A block has a <see cref="BlockHeader"/>, and then the values of each
/// <see cref="PackedColumn"/>.
/// </summary>
/// <param name="Path">The file's path.</param>
/// <param name="Columns">Its columns, without the bucket.</param>
/// <param name="Rows">The number of rows in all blocks.</param>
/// <param name="BlockBytes">The length of all blocks.</param>
internal sealed record PackedFile(string Path, IReadOnlyList<ResultColumn> Columns, long Rows, long BlockBytes)
{
    private const int FooterBytes = 3 * sizeof(long);

    private static ReadOnlySpan<byte> Mark => "CLPACK01"u8;

    /// <summary>Returns null for a file of another format.</summary>
    public static PackedFile? Open(string path)
    {
        using var reader = new BinaryReader(File.OpenRead(path));
        reader.BaseStream.Seek(-FooterBytes, SeekOrigin.End);
        var (rows, blockBytes) = (reader.ReadInt64(), reader.ReadInt64());
        if (!Mark.SequenceEqual(reader.ReadBytes(Mark.Length)))
            return null;
        reader.BaseStream.Position = blockBytes;
        return new PackedFile(path, JsonSerializer.Deserialize<ResultColumn[]>(reader.ReadString())!, rows, blockBytes);
    }

    /// <summary>Appends the last blocks and the footer.</summary>
    public static void Complete(string path, IEnumerable<ReadOnlyMemory<byte>> blocks, IReadOnlyList<ResultColumn> columns, long rows)
    {
        using var writer = new BinaryWriter(new FileStream(path, FileMode.Append));
        foreach (var block in blocks)
            writer.Write(block.Span);
        var blockBytes = writer.BaseStream.Position;
        writer.Write(JsonSerializer.Serialize(columns));
        writer.Write(rows);
        writer.Write(blockBytes);
        writer.Write(Mark);
    }
}

/// <summary>Precedes the values of some rows of one bucket.</summary>
internal readonly record struct BlockHeader(ushort Bucket, ushort Rows, int Bytes);
