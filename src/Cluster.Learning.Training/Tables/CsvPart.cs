using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Some consecutive rows of a text.</summary>
/// <param name="Offset">The byte offset of the first row.</param>
/// <param name="Line">The number of their first line.</param>
/// <param name="Rows">How many rows there are.</param>
internal readonly record struct CsvPart(long Offset, long Line, int Rows)
{
    private const int MaxRows = 1 << 16;

    /// <summary>Whether a row has the label of a row of totals.</summary>
    public bool HasLabel { get; init; }

    /// <summary>Finds the rows of totals in a file's parts, and takes them out of the counts. The dialect must then skip them.</summary>
    /// <param name="parts">All parts of the file.</param>
    /// <param name="rows">A reader at the start of the first part.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    /// <returns>The lines of those rows.</returns>
    public static long[] RemoveTotals(List<CsvPart> parts, CsvTokenizer rows, CancellationToken cancellationToken)
    {
        var (totals, lines) = (new RunningTotals(), new List<long>());
        for (int part = 0, last = parts.FindLastIndex(one => one.HasLabel); part <= last; part++)
        {
            var known = lines.Count;
            for (var row = 0; row < parts[part].Rows && rows.Read(); row++)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (totals.IsTotals(rows))
                    lines.Add(rows.Line);
            }
            parts[part] = parts[part] with { Rows = parts[part].Rows - (lines.Count - known) };
        }
        parts.RemoveAll(part => part.Rows == 0);
        return [.. lines];
    }

    /// <summary>
    /// Splits a text into parts. Reads from the beginning, because whether a line break ends a row depends on all quotes before it.
    /// </summary>
    /// <param name="text">The text from <paramref name="start"/> on.</param>
    /// <param name="path">The file, for messages.</param>
    /// <param name="dialect">The file's CSV dialect.</param>
    /// <param name="start">Where the rows begin.</param>
    /// <param name="end">Only rows that begin before this offset are cut.</param>
    /// <param name="bytes">About how many bytes a part has; null for a single part.</param>
    /// <param name="warnings">Receives warnings about the comments of an edge list.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    /// <exception cref="TableException">A row does not fit the table.</exception>
    public static CsvSection Cut(
        Stream text, string path, CsvDialect dialect, CsvStart start, long end, long? bytes, List<string> warnings,
        CancellationToken cancellationToken)
    {
        var reader = dialect.Rows(text, start.Line, path);
        var width = dialect.Names.Length;
        var mayHaveTotals = dialect is { IsEdgeList: false, HasOnlyData: false };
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

            // An edge may lack its attributes. A single field is a note.
            var isShortEdge = dialect.IsEdgeList && reader.Count < width && (reader.Count > 1 || width == 2);
            if (!isShortEdge)
                reader.ThrowIfRagged(width);

            if (part.Rows == 0)
                part = new CsvPart(start.Offset + reader.Start, reader.Line, 0);
            var hasLabel = part.HasLabel || (mayHaveTotals && TotalsRow.HasLabel(reader));
            part = part with { Rows = checked(part.Rows + 1), HasLabel = hasLabel };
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

        return new CsvSection(parts, next);
    }
}
