using System.Buffers.Binary;
using System.IO.Hashing;
using Cluster.Formats;
using Cluster.Shared;

namespace Cluster.Silo.Tables;

/// <summary>Where the log says that the numbers of a data file's deleted rows are: in the action itself, or in a part of a file.</summary>
internal sealed record DeletionVector(string StorageType, string PathOrInlineDv, int SizeInBytes, long Cardinality, int? Offset = null)
{
    private const string Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
    private const int IdLength = 20;

    /// <summary>The file's path below the table's folder; null if the vector has none there.</summary>
    public string? FindPath() => StorageType != "u" || PathOrInlineDv.Length < IdLength
        ? null
        : $"{PathOrInlineDv[..^IdLength]}/deletion_vector_{new Guid(Decode(PathOrInlineDv[^IdLength..]), bigEndian: true)}.bin"
            .TrimStart('/');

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
