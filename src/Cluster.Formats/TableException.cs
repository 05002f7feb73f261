namespace Cluster.Formats;

/// <summary>Thrown when a table or a text cannot be read as it was asked for. The message names the place and the remedy.</summary>
internal sealed class TableException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the cause is a row with too many or too few fields.</summary>
    public bool IsRagged { get; init; }

    /// <summary>Whether the file's bytes cannot be turned into text.</summary>
    public bool IsNotText { get; init; }

    public static TableException Undecompressed(string path, string tool, Exception cause) =>
        new($"The input file {path} is damaged, or was cut off: it cannot be decompressed to its end. '{tool} -t' checks it.", cause)
        {
            IsNotText = true,
        };
}
