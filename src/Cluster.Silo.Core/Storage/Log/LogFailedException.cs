namespace Cluster.Silo.Storage.Log;

/// <summary>
/// Thrown when a write or sync fails. The log rejects appends until it is reopened. Only recovery can determine whether the failed batch
/// reached the disk.
/// </summary>
internal sealed class LogFailedException(string path, Exception innerException)
    : IOException($"The log in {path} failed and is closed for appends until it is opened again: {innerException.Message}", innerException);
