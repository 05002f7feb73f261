using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Some consecutive rows of a text.</summary>
/// <param name="Offset">How many bytes of the text lie before them.</param>
/// <param name="Line">The number of their first line.</param>
/// <param name="Rows">How many rows there are.</param>
internal readonly record struct CsvPart(long Offset, long Line, int Rows)
{
    private const int MostRows = 1 << 16;

    /// <summary>
    /// Cuts a text into parts. It is read from its beginning, since only who has read all quotes before a line break knows whether a row ends there.
    /// </summary>
    /// <param name="text">The text from <paramref name="start"/> on.</param>
    /// <param name="separator">What stands between fields.</param>
    /// <param name="start">Where the rows begin.</param>
    /// <param name="bytes">About how many bytes a part has; null for a single part.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    public static List<CsvPart> Cut(Stream text, byte separator, CsvStart start, long? bytes, CancellationToken cancellationToken = default)
    {
        var reader = new CsvTokenizer(text, separator, start.Line);
        var parts = new List<CsvPart>();
        var part = default(CsvPart);
        while (reader.Read())
        {
            if (part.Rows == 0) part = new CsvPart(start.Offset + reader.Start, reader.Line, 0);
            part = part with { Rows = checked(part.Rows + 1) };
            if (bytes is not null && (part.Rows == MostRows || start.Offset + reader.End - part.Offset >= bytes))
            {
                cancellationToken.ThrowIfCancellationRequested();
                parts.Add(part);
                part = default;
            }
        }
        if (part.Rows > 0) parts.Add(part);
        return parts;
    }
}
