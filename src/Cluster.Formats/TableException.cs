namespace Cluster.Formats;

/// <summary>Thrown when a table cannot be read as it was asked for. The message names the place and the remedy.</summary>
internal sealed class TableException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the cause is a row with too many or too few fields.</summary>
    public bool IsRagged { get; init; }
}
