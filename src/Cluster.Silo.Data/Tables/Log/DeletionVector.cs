using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;

namespace Cluster.Silo.Tables;

/// <summary>Where the log says that the numbers of a data file's deleted rows are: in the action itself, or in a part of a file.</summary>
internal sealed partial record DeletionVector(
    string StorageType, string PathOrInlineDv, int SizeInBytes, long Cardinality, int? Offset = null)
{
    private const string Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
    private const int IdLength = 20;
    private const byte FileFormat = 1;

    /// <summary>Whether a path below a table's folder has the form that <see cref="WriteAsync"/> gives its files.</summary>
    public static bool IsFile(string path) => FilePath().IsMatch(path);

    /// <summary>Uploads the deleted rows of some data files, all in one file. Returns the data files with their new vectors.</summary>
    public static async Task<List<TableFile>> WriteAsync(
        DeltaLog log, IEnumerable<(TableFile File, DeletedRows Rows)> deletions, CancellationToken cancellationToken)
    {
        var id = Encode(Guid.NewGuid().ToByteArray(bigEndian: true));
        var (marked, content) = (new List<TableFile>(), new List<byte> { FileFormat });
        foreach (var (file, rows) in deletions)
        {
            var bytes = rows.ToBytes();
            var vector = new DeletionVector("u", id, bytes.Length, rows.Count, content.Count);
            marked.Add(file with { Deleted = vector, Statistics = FileStatistics.WithWideBounds(file.Statistics) });
            content.AddRange([.. BigEndian((uint)bytes.Length), .. bytes, .. BigEndian(Crc32.HashToUInt32(bytes))]);
        }

        if (marked is [var first, ..])
            await log.Store.PutAsync(log.Root + first.Deleted!.FindPath(), content.ToArray(), cancellationToken);

        return marked;

        static byte[] BigEndian(uint number) => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(number));
    }

    /// <summary>The file's path below the table's folder; null if the vector has none there.</summary>
    public string? FindPath() => StorageType != "u" || PathOrInlineDv.Length < IdLength
        ? null
        : $"{PathOrInlineDv[..^IdLength]}/deletion_vector_{new Guid(Decode(PathOrInlineDv[^IdLength..]), bigEndian: true)}.bin"
            .TrimStart('/');

    /// <summary>The name of its file, wherever that is; null if it has none.</summary>
    public string? FindName() => Path.GetFileName(StorageType == "p" ? Uri.UnescapeDataString(PathOrInlineDv) : FindPath());

    /// <summary>Returns the bytes for <see cref="DeletedRows"/>.</summary>
    /// <exception cref="TableException">They are missing or damaged.</exception>
    public async Task<byte[]> ReadAsync(DeltaLog log, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = StorageType == "i" ? [.. Decode(PathOrInlineDv).Take(SizeInBytes)] : await ReadFileAsync(log, cancellationToken);
            return new DeletedRows(bytes).Count == Cardinality ? bytes : throw new InvalidDataException("The log has another row count.");
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            throw new TableException($"A deletion vector of {log.Location} is damaged. Restore it from a copy. {e.Message}", e);
        }
    }

    [GeneratedRegex(@"^deletion_vector_[0-9a-f-]{36}\.bin$")]
    private static partial Regex FilePath();

    private static string Encode(byte[] bytes) => string.Concat(
        from word in bytes.Chunk(4)
        from power in (uint[])[85 * 85 * 85 * 85, 85 * 85 * 85, 85 * 85, 85, 1]
        select Z85[(int)(BinaryPrimitives.ReadUInt32BigEndian(word) / power % 85)]);

    private static byte[] Decode(string text)
    {
        if (text.Length % 5 != 0 || !text.All(Z85.Contains))
            throw new InvalidDataException("It is not encoded in Z85.");

        var bytes = new byte[text.Length / 5 * 4];
        foreach (var (index, digits) in text.Chunk(5).Index())
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(4 * index), digits.Aggregate(0, (sum, one) => (85 * sum) + Z85.IndexOf(one)));

        return bytes;
    }

    private async Task<byte[]> ReadFileAsync(DeltaLog log, CancellationToken cancellationToken)
    {
        var key = log.Root + (FindPath() ?? throw TableSubset.Unreadable(log.Location, "deletion vectors with absolute paths"));
        var file = await log.Store.FindAsync(key, cancellationToken) ?? throw new TableException(
            $"The table needs the deletion vector {log.Store.PathOf(key)}, which is gone. Read a later version, or restore the file.");

        // The bytes lie between their length and their checksum. A file begins with one byte for its format.
        var stored = new byte[Math.Clamp(SizeInBytes, 0, file.Length) + 8];
        await using var stream = await log.Store.OpenAsync(file, Math.Max(Offset ?? 1, 1), stored.Length, cancellationToken);
        await stream.ReadExactlyAsync(stored, cancellationToken);
        return Crc32.HashToUInt32(stored.AsSpan(4..^4)) == BinaryPrimitives.ReadUInt32BigEndian(stored.AsSpan(^4))
            ? stored[4..^4]
            : throw new InvalidDataException($"The checksum in {log.Store.PathOf(key)} is wrong.");
    }
}
