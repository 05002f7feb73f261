using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Some consecutive rows of a text.</summary>
/// <param name="Offset">The byte offset of the first row.</param>
/// <param name="Line">The number of their first line.</param>
/// <param name="Rows">How many rows there are.</param>
internal readonly record struct CsvPart(long Offset, long Line, int Rows)
{
    private const int MaxRows = 1 << 16;
    private const int MaxLabelLength = 32;

    /// <summary>
    /// Splits a text into parts. Reads from the beginning, because whether a line break ends a row depends on all quotes before it.
    /// </summary>
    /// <param name="text">The text from <paramref name="start"/> on.</param>
    /// <param name="path">The file, for messages.</param>
    /// <param name="dialect">The file's CSV dialect.</param>
    /// <param name="start">Where the rows begin.</param>
    /// <param name="bytes">About how many bytes a part has; null for a single part.</param>
    /// <param name="warnings">Receives warnings about the rows.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    /// <exception cref="TableException">A row does not fit the table.</exception>
    public static List<CsvPart> Cut(
        Stream text, string path, CsvDialect dialect, CsvStart start, long? bytes, List<string> warnings,
        CancellationToken cancellationToken)
    {
        if (dialect.Warning is not null)
            warnings.Add(dialect.Warning);
        return Cut(text, path, dialect, start, long.MaxValue, bytes, warnings, cancellationToken).Parts;
    }

    /// <summary>Cuts the rows that begin before the offset <paramref name="end"/>.</summary>
    public static CsvSection Cut(
        Stream text, string path, CsvDialect dialect, CsvStart start, long end, long? bytes, List<string> warnings,
        CancellationToken cancellationToken)
    {
        var reader = new CsvTokenizer(text, dialect.Separator, start.Line, path, dialect.Syntax);
        var width = dialect.Names.Length;
        var hasShortRows = false;
        Span<byte> label = stackalloc byte[MaxLabelLength];
        var (labelLength, lastLine) = (0, 0L);
        var parts = new List<CsvPart>();
        var part = default(CsvPart);
        CsvStart? next = null;
        while (reader.Read())
        {
            if (start.Offset + reader.Start >= end)
            {
                next = new CsvStart(start.Offset + reader.Start, reader.Line);
                break;
            }

            // Some programs leave out the empty fields at the end of a row. A single field is a note.
            if (reader.Count >= width || (reader.Count == 1 && width > 2))
            {
                reader.ThrowIfRagged(width);
            }
            else if (!hasShortRows)
            {
                hasShortRows = true;
                warnings.Add($"{RowFaults.Ragged(path, reader.Line, reader.Count, width)} Its last columns are read as missing.");
            }

            var first = 0;
            while (reader[first].IsEmpty)
                first++;
            (labelLength, lastLine) = (reader[first].TryCopyTo(label) ? reader[first].Length : 0, reader.Line);
            if (part.Rows == 0)
                part = new CsvPart(start.Offset + reader.Start, reader.Line, 0);
            part = part with { Rows = checked(part.Rows + 1) };
            if (bytes is not null && (part.Rows == MaxRows || start.Offset + reader.End - part.Offset >= bytes))
            {
                cancellationToken.ThrowIfCancellationRequested();
                parts.Add(part);
                part = default;
            }
        }
        if (part.Rows > 0)
            parts.Add(part);
        if (reader.DoubtfulComment is { } comment)
            warnings.Add(RowFaults.Comment(path, comment));

        if (next is null && TotalsRow.Is(label[..labelLength]))
            warnings.Add($"{TotalsRow.Warning(path, lastLine)} Remove it from the file.");
        return new CsvSection(parts, next);
    }
}
