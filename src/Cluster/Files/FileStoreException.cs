namespace Cluster.Files;

/// <summary>Thrown when a file in a store cannot be listed, read, written or deleted. The message names the path and the cause.</summary>
[GenerateSerializer, Alias("Cluster.Files.FileStoreException")]
public sealed class FileStoreException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public FileStoreException(FileStoreError error, string message) : base(message) => Error = error;

    /// <summary>Gets the kind of failure.</summary>
    [Id(0)]
    public FileStoreError Error { get; }
}

/// <summary>The kinds of <see cref="FileStoreException"/>.</summary>
public enum FileStoreError
{
    /// <summary>The path is not valid, or the store does not allow the operation.</summary>
    Refused = 0,

    /// <summary>The file does not exist.</summary>
    NotFound = 1,

    /// <summary>The file was replaced or deleted while it was being read.</summary>
    Changed = 2,

    /// <summary>The store did not respond. A later attempt may succeed.</summary>
    Unavailable = 3,

    /// <summary>The store's disk is full. Nothing was written, and a later attempt succeeds once there is room.</summary>
    Full = 4,
}
