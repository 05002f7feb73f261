namespace Cluster.Files;

/// <summary>
/// Gives one client access to the stores. It keeps no state, so any silo can continue a transfer. <see cref="FileCalls"/> decides which
/// calls to repeat.
/// </summary>
[Alias("Cluster.Files.IFilesGrain")]
internal interface IFilesGrain : IGrainWithGuidKey
{
    const string GrainName = "cluster-files";

    /// <summary>The size of each transferred piece. It equals the part size of a store's multipart upload.</summary>
    const int PieceBytes = 8 << 20;

    /// <summary>Identifies the activation that receives the calls.</summary>
    [Alias("Identify"), Idempotent, ResponseTimeout("00:00:30")]
    Task<Guid> IdentifyAsync(CancellationToken cancellationToken);

    [Alias("ListStores")]
    Task<StoreInfo[]> ListStoresAsync(CancellationToken cancellationToken);

    [Alias("List"), ResponseTimeout("00:02:00")]
    Task<FileEntry[]> ListAsync(string path, bool recursive, CancellationToken cancellationToken);

    [Alias("Find"), ResponseTimeout("00:02:00")]
    Task<FileEntry?> FindAsync(string path, CancellationToken cancellationToken);

    /// <summary>Reads up to one piece of this version of the file.</summary>
    [Alias("Read"), ResponseTimeout("00:02:00")]
    Task<Orleans.Concurrency.Immutable<byte[]>> ReadAsync(FileEntry file, long offset, CancellationToken cancellationToken);

    /// <summary>Writes a file that is smaller than a piece. With <paramref name="isNew"/>, the store refuses to replace one.</summary>
    [Alias("Put"), ResponseTimeout("00:02:00")]
    Task<FileEntry> PutAsync(string path, [Immutable] byte[] content, bool isNew, CancellationToken cancellationToken);

    /// <summary>Begins an upload, and returns its ID.</summary>
    [Alias("Begin"), ResponseTimeout("00:02:00")]
    Task<string> BeginAsync(string path, CancellationToken cancellationToken);

    /// <summary>Stores a part, numbered from 1, and returns its tag.</summary>
    [Alias("PutPart"), ResponseTimeout("00:02:00")]
    Task<string> PutPartAsync(string path, string upload, int number, [Immutable] byte[] content, CancellationToken cancellationToken);

    [Alias("Complete"), ResponseTimeout("00:30:00")]
    Task<FileEntry> CompleteAsync(string path, string upload, string[] tags, CancellationToken cancellationToken);

    [Alias("Abort"), Idempotent]
    Task AbortAsync(string path, string upload, CancellationToken cancellationToken);

    /// <summary>Deletes a file, and returns whether it existed.</summary>
    [Alias("Delete"), ResponseTimeout("00:02:00")]
    Task<bool> DeleteAsync(string path, CancellationToken cancellationToken);
}
