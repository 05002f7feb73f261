using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Storage;

namespace Cluster.Backup;

/// <summary>
/// The layout of a backup file: the signature, the format version, records and tables' files that only silos parse, the summary, its
/// length, and the SHA-256 of all preceding bytes.
/// </summary>
internal static class BackupFile
{
    /// <summary>The format version. Increment it when earlier releases could not restore the new files.</summary>
    public const byte Format = 3;

    private const int TailBytes = sizeof(int) + SHA256.HashSizeInBytes;

    public static ReadOnlySpan<byte> Signature => BackupMarks.Signature;

    /// <summary>The data that no backup contains, whatever the cluster holds.</summary>
    public static IReadOnlyList<string> AlwaysOmitted { get; } =
    [
        "in-memory registers, lock holders, and pushed events that no stream had processed",
        "grain storage other than Default",
    ];

    /// <summary>The offset of the first record.</summary>
    public static int HeadBytes => Signature.Length + 1;

    /// <summary>Serializes the summary and its length, which follow the records and precede the checksum.</summary>
    public static byte[] Tail(BackupSummary summary)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(summary.TakenAt.UtcTicks);
        writer.Write(summary.ClusterId);
        writer.Write(summary.Registers);
        writer.Write(summary.TransactionalGrains);
        writer.Write(summary.Sagas);
        writer.Write(summary.GrainStates);
        writer.Write(string.Join('\n', summary.AbsentSilos));
        writer.Write(string.Join('\n', summary.Omitted));
        foreach (var table in summary.Tables)
        {
            writer.Write(table.Name);
            writer.Write(table.Bytes);
        }

        writer.Write((int)bytes.Length);
        return bytes.ToArray();
    }

    /// <summary>Reads the first bytes of a file, and returns whether they are the backup signature.</summary>
    public static bool HasSignature(Stream file)
    {
        Span<byte> first = stackalloc byte[Signature.Length];
        return file.ReadAtLeast(first, first.Length, throwOnEndOfStream: false) == first.Length && first.SequenceEqual(Signature);
    }

    /// <summary>Reads the whole file and checks it against its checksum.</summary>
    /// <param name="file">The file.</param>
    /// <param name="name">The file's name in error messages.</param>
    /// <param name="cancellationToken">Stops reading.</param>
    /// <exception cref="ClusterException">The file is not a backup, is corrupt, or has a newer format.</exception>
    public static async Task<BackupSummary> VerifyAsync(Stream file, string name, CancellationToken cancellationToken)
    {
        file.Position = 0;
        if (!HasSignature(file))
            throw new ClusterException($"{name} is not a backup of a cluster. Give a file that 'cluster backup' wrote.");
        if (file.ReadByte() is var format and > Format)
            throw new ClusterException($"{name} has format {format}, and this version reads up to {Format}. Use a later version.");
        if (file.Length < HeadBytes + TailBytes)
            throw Damaged(name);

        file.Position = 0;
        var checksum = await CopyAsync(file, Stream.Null, file.Length - SHA256.HashSizeInBytes, cancellationToken).ConfigureAwait(false);
        var tail = new byte[TailBytes];
        file.Position = file.Length - TailBytes;
        await file.ReadExactlyAsync(tail, cancellationToken).ConfigureAwait(false);
        if (!tail.AsSpan(sizeof(int)).SequenceEqual(checksum))
            throw Damaged(name);

        file.Position = FindSummary(file);
        using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
        return new BackupSummary
        {
            TakenAt = new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero),
            ClusterId = reader.ReadString(),
            Registers = reader.ReadInt64(),
            TransactionalGrains = reader.ReadInt64(),
            Sagas = reader.ReadInt64(),
            GrainStates = reader.ReadInt64(),
            AbsentSilos = reader.ReadString().Split('\n', StringSplitOptions.RemoveEmptyEntries),

            // A summary that 0.3.0 wrote ends before this field.
            Omitted = file.Position < file.Length - TailBytes
                ? reader.ReadString().Split('\n', StringSplitOptions.RemoveEmptyEntries)
                : ["the files of all tables and stores", "reminders", .. AlwaysOmitted],
            Tables = ReadTables().ToArray(),
            Bytes = file.Length,
            Checksum = Convert.ToHexStringLower(checksum),
        };

        IEnumerable<BackupTable> ReadTables()
        {
            while (file.Position < file.Length - TailBytes)
                yield return new(reader.ReadString(), reader.ReadInt64(), null, null);
        }
    }

    /// <summary>Returns the offset of the summary.</summary>
    public static long FindSummary(Stream file)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        file.Position = file.Length - TailBytes;
        file.ReadExactly(length);
        return file.Length - TailBytes - BinaryPrimitives.ReadInt32LittleEndian(length);
    }

    /// <summary>Copies bytes, and returns their SHA-256.</summary>
    public static async Task<byte[]> CopyAsync(Stream file, Stream to, long length, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Math.Min(length, 1 << 20)];
        for (var left = length; left > 0; left -= buffer.Length)
        {
            var part = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
            await file.ReadExactlyAsync(part, cancellationToken).ConfigureAwait(false);
            hash.AppendData(part.Span);
            await to.WriteAsync(part, cancellationToken).ConfigureAwait(false);
        }

        return hash.GetHashAndReset();
    }

    private static ClusterException Damaged(string name) =>
        new($"{name} is damaged or cut short: it does not match its checksum. Nothing was changed. Use another copy or an older backup.");
}
