namespace Cluster.Formats;

/// <summary>The errors of all readers for rows that do not fit their table.</summary>
internal static class RowFaults
{
    /// <summary>A row has more or fewer fields than the table has columns.</summary>
    public static string Ragged(string path, long line, int fields, int width) =>
        $"Line {line} of {path} has {fields} {(fields == 1 ? "field" : "fields")}; the table has {width} "
        + (width == 1 ? "column. " : "columns. ")
        + (fields > width
            ? "Put quotes around values that contain the separator."
            : "Add the missing fields, or remove the line if it is a note.");

    /// <summary>A line of an edge list could be a comment or an edge.</summary>
    public static string Comment(string path, long line) =>
        $"Line {line} of {path} and others like it are skipped as comments. Put quotes around an ID that begins with # or %.";

    /// <summary>A quote opens a field and nothing closes it.</summary>
    public static string OpenQuote(string path, long line) =>
        $"Line {line} of {path} has a quote that is not closed. Close it, or put the value in quotes and double the quotes in it.";

    /// <summary>See <see cref="QuotedLines"/>.</summary>
    public static string SwallowedRows(string path, long line) =>
        $"Line {line} of {path} opens a quote that takes in the next lines, although they look like complete rows. "
        + "Say whether the file uses quoting.";
}
