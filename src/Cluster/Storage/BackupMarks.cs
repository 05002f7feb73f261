namespace Cluster.Storage;

/// <summary>Tells backups from other files, so that stores and downloads can keep them private.</summary>
internal static class BackupMarks
{
    /// <summary>The folder beside the backups in a store that has the copies of their tables' files, each named by a hash.</summary>
    public const string CopiesFolder = "table-files/";

    private const int CopyNameLength = 64;

    public static ReadOnlySpan<byte> Signature => "Cluster backup\n"u8;

    /// <summary>Whether a file in a store is a backup or one of its copies, given its path and its first bytes.</summary>
    public static bool Match(string path, ReadOnlySpan<byte> head) => head.StartsWith(Signature)
        || path.AsSpan(0, Math.Max(0, path.Length - CopyNameLength)).EndsWith(CopiesFolder, StringComparison.Ordinal);

    /// <summary>The same, for a stream that is at its start.</summary>
    public static bool Match(string path, Stream file)
    {
        Span<byte> head = stackalloc byte[Signature.Length];
        return Match(path, head[..file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)]);
    }

    /// <inheritdoc cref="Match(string, Stream)"/>
    public static async Task<bool> MatchAsync(string path, Stream file, CancellationToken cancellationToken)
    {
        var head = new byte[Signature.Length];
        await file.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        return Match(path, head);
    }
}
