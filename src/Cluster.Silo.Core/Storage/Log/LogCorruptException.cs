namespace Cluster.Silo.Storage.Log;

/// <summary>
/// Thrown when synced data is damaged or missing. The log refuses to open, because continuing would lose acknowledged records. Restore the
/// file, or remove the whole folder so that the silo joins as an empty replica.
/// </summary>
internal sealed class LogCorruptException(string file, long offset, string detail)
    : IOException(
        $"{file} is damaged at offset {offset}: {detail}. The log does not open, because records that were acknowledged would be lost. " +
            "Restore the file, or remove the whole folder so that the silo comes back empty and catches up from the others.")
{
    public long Offset { get; } = offset;
}
