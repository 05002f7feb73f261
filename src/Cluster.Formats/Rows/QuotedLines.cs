namespace Cluster.Formats;

/// <summary>Tells a value with line breaks from rows that two unrelated quotes have joined, as in a TSV file without quoting.</summary>
internal static class QuotedLines
{
    /// <summary>Whether each line of a row would be a complete row if its quotes were ordinary characters.</summary>
    /// <param name="row">The row as it is written.</param>
    /// <param name="separator">The field separator.</param>
    /// <param name="fields">How many fields the row has if its quotes count.</param>
    public static bool LookLikeRows(ReadOnlySpan<byte> row, byte separator, int fields)
    {
        row = row.TrimEnd("\r\n"u8);
        var end = row.IndexOf((byte)'\n');
        // A doubled quote shows that the writer knew quoting.
        if (end < 0 || fields < 2 || row.IndexOf("\"\""u8) >= 0)
            return false;

        // The fields before the opening quote and after the closing one belong to the table either way.
        var first = row[..end];
        var last = row[(row.LastIndexOf((byte)'\n') + 1)..];
        var leading = first[..Math.Max(first.LastIndexOf((byte)'"'), 0)];
        var trailing = last[(last.IndexOf((byte)'"') + 1)..];
        var (before, after) = (leading.Count(separator), trailing.Count(separator));
        ReadOnlySpan<byte> prose = [separator, (byte)' '];
        if (separator != '\t' && row.IndexOf(prose) >= 0 && leading.IndexOf(prose) < 0 && trailing.IndexOf(prose) < 0)
            return false;

        foreach (var range in row.Split((byte)'\n'))
        {
            var line = row[range];
            if (line.Count(separator) != fields - 1)
                return false;
            var lacksFirstNumber = before > 0 && StartsWithNumber(first, separator) && !StartsWithNumber(line, separator);
            var lacksLastNumber = after > 0 && EndsWithNumber(last, separator) && !EndsWithNumber(line, separator);
            if (lacksFirstNumber || lacksLastNumber)
                return false;
        }
        return true;
    }

    private static bool StartsWithNumber(ReadOnlySpan<byte> line, byte separator) => IsNumber(line[..line.IndexOf(separator)]);

    private static bool EndsWithNumber(ReadOnlySpan<byte> line, byte separator) => IsNumber(line[(line.LastIndexOf(separator) + 1)..]);

    private static bool IsNumber(ReadOnlySpan<byte> field) =>
        MissingValues.Contains(field.Trim(" \r"u8)) || NumberText.IsNumber(field.Trim(" \r"u8));
}
