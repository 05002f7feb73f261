namespace Cluster.Locks.FileSystem;

/// <summary>
/// The file system operations that the protocol needs. A lock's folder has one file whose name is the state, and an owner file.
/// </summary>
internal interface ILockFolder
{
    /// <summary>Reads the state, which may be stale by the time the call returns.</summary>
    FileLockState ReadState();

    /// <summary>
    /// Atomically replaces a state with its successor, durably if the successor is a grant. Returns false if the state has changed. Among
    /// concurrent attempts from the same state, exactly one succeeds.
    /// </summary>
    bool TryReplace(FileLockState from, FileLockState to);

    /// <summary>Records the owner of a token.</summary>
    void WriteOwner(long token, FileLockOwner owner);

    /// <summary>Writes a heartbeat. Returns false if a newer holder has deleted the owner file.</summary>
    bool Beat(long token, long count);

    /// <summary>Reads the owner file, including the latest heartbeat. Returns null if it does not exist.</summary>
    string? ReadOwner(long token);

    /// <summary>Deletes the owner files of all tokens up to and including this one.</summary>
    void DeleteOwnerFiles(long upTo);
}
