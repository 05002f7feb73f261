using Cluster.Formats;

namespace Cluster.Query;

/// <summary>A program that knows no quoting may write two quotes that join rows, long after those that were inspected.</summary>
internal static class LateQuotes
{
    /// <summary>Looking at a few rows of larger files must not wait for a search.</summary>
    private const long MaxSearchedBytes = 1L << 30;

    /// <summary>Whether a query must check all text of a file for line breaks. That costs much more than this search.</summary>
    public static bool MayJoinRows(CsvFile file)
    {
        var saved = file.Saved;
        var knowsQuoting = saved.HasLineBreaks || (saved.HasQuotedValues && saved.Dialect.Separator != '\t');
        if (!file.IsSampled || knowsQuoting || file.Sniffed?.Lines.Quote is not '"')
            return false;

        return file.Paths.Sum(path => FileVersion.Of(path)?.Bytes ?? 0) > MaxSearchedBytes || file.Paths.Exists(MayHaveQuote);
    }

    private static bool MayHaveQuote(string path)
    {
        if (TextFormat.CompressionOf(path) != TextContainer.None)
            return true;

        using var file = TextFiles.Share(path);
        var buffer = new byte[64 << 10];
        for (int read; (read = file.Read(buffer)) > 0;)
        {
            if (buffer.AsSpan(0, read).Contains((byte)'"'))
                return true;
        }

        return false;
    }
}
