namespace Cluster.Formats;

/// <summary>The options that all readers have.</summary>
internal enum ReadOption
{
    Sheet,
    Header,
    Quoting,
    Separator,
    DecimalSign,
    DateOrder,
    Encoding,
}

/// <summary>Thrown when a table or a text cannot be read as it was asked for. The message names the place and the remedy.</summary>
internal sealed class TableException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>Whether the cause is a row with too many or too few fields.</summary>
    public bool IsRagged { get; init; }

    /// <summary>Whether the file's bytes cannot be turned into text.</summary>
    public bool IsNotText { get; init; }

    /// <summary>The option with which the user can say what the file means; null if there is none.</summary>
    public ReadOption? Option { get; init; }

    /// <summary>The message, with the option as the calling reader spells it.</summary>
    public string Explain(Func<ReadOption, string> spell) => Option is { } option ? $"{Message} Use {spell(option)}." : Message;

    public static TableException Undecompressed(string path, string tool, Exception cause) =>
        new($"The input file {path} is damaged, or was cut off: it cannot be decompressed to its end. '{tool} -t' checks it.", cause)
        {
            IsNotText = true,
        };
}
