namespace Cluster.Silo.Stores;

/// <summary>
/// A file in a store, or a folder if the key ends with a slash. <c>Version</c> changes whenever the content does. It is empty for a
/// table's data file, which never changes.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Stores.StoredFile")]
internal sealed record StoredFile(
    [property: Id(0)] string Key, [property: Id(1)] long Length, [property: Id(2)] DateTimeOffset Modified,
    [property: Id(3)] string Version)
{
    public bool IsFolder => Key.EndsWith('/');

    public static StoredFile Folder(string key) => new(key, 0, default, "");
}

/// <summary>Creates the drivers for URLs with one scheme.</summary>
internal sealed record StoreScheme(string Scheme, Func<StoreSettings, IStoreDriver> Create);

/// <summary>The requests of one kind of store. <see cref="FileStore"/> adds the checks and error messages that all kinds share.</summary>
internal interface IStoreDriver
{
    /// <summary>Lists the keys with a prefix, in any order. Without <paramref name="recursive"/>, folders replace their files.</summary>
    IAsyncEnumerable<StoredFile> ListAsync(string prefix, bool recursive, CancellationToken cancellationToken);

    Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken);

    /// <summary>Opens a range that is not empty. Returns null if the store no longer has that version.</summary>
    Task<Stream?> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken);

    /// <summary>Writes a file atomically. Returns false if the file exists and <paramref name="overwrite"/> is false.</summary>
    Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken);

    /// <summary>Sets a file's modification time. Returns false if the store cannot, as most cannot.</summary>
    bool TrySetModified(string key, DateTimeOffset time) => false;

    /// <summary>Returns why this store cannot write or delete a valid key, or null.</summary>
    string? ProblemOf(string key) => null;

    /// <summary>Reserves the spelling of a partition's folder. Returns false if the store ignores case and has another.</summary>
    bool TryClaimFolder(string folder) => true;

    Task DeleteAsync(string key, CancellationToken cancellationToken);

    /// <summary>Deletes a folder and its subfolders if they have no files. In most stores, a folder vanishes with its last file.</summary>
    Task DeleteEmptyFoldersAsync(string folder, CancellationToken cancellationToken) => Task.CompletedTask;

    Task<string> BeginAsync(string key, CancellationToken cancellationToken);

    Task<string> PutPartAsync(string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Returns false if the upload is not open and the file is not its result either.</summary>
    Task<bool> CompleteAsync(string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken);

    Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken);

    Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken);

    /// <summary>Returns the HTTP status of a failed request, 0 if there was no response, or null for other exceptions.</summary>
    int? StatusOf(Exception failure);

    /// <summary>Whether the store is known to have almost no room. It may block.</summary>
    bool IsFull => false;

    /// <summary>Returns the part of a failure's message that users see.</summary>
    string CauseOf(Exception failure) => failure.Message;
}
