using System.Globalization;

namespace Cluster.Formats;

/// <summary>The rules for edge lists. Graph tools separate fields with any white space, and write comments instead of titles.</summary>
internal static partial class CsvDetection
{
    /// <summary>Returns the rows without comments, and a dialect that still lacks the header.</summary>
    private static (CsvDialect, List<Row>) ReadEdges(
        byte[] text, Func<byte, RowSyntax, List<Row>> read, byte[] separators, CsvSettings settings, string path)
    {
        var dialect = new CsvDialect((byte)' ', false, []) { Syntax = RowSyntax.Blanks | RowSyntax.AllComments };
        var words = read(dialect.Separator, dialect.Syntax);
        dialect = dialect with { Graph = GraphHeader.Read(text, words.FirstOrDefault()?.Fields ?? [], path) };
        var hasIntegers = Width(words) > 1 && words.TrueForAll(row => row.Fields.Take(2).All(IsInteger));
        if (dialect.Graph is { } graph && (hasIntegers || graph.Size is not null))
            return (dialect, graph.Size is null ? words : words[1..]);

        var syntax = hasIntegers ? RowSyntax.AllComments : RowSyntax.Comments;
        var (separator, rows) = separators.Select(candidate => (candidate, Rows: read(candidate, syntax)))
            .MaxBy(found => Clarity(found.Rows, settings));
        var isMixed = separator == '\t' && hasIntegers && words.TrueForAll(row => row.Fields.All(field => NumberText.IsNumber(field)))
            && rows.Exists(row => row.Fields.Take(2).Any(field => field.Contains((byte)' ')));
        var fallsBackToBlanks = separators.Length > 1 && (Width(rows) < 2 || isMixed);
        if (separator == ' ' || fallsBackToBlanks)
        {
            var warning = $"{path} is split at both spaces and tabs. If its IDs contain spaces, give tab as the separator (--separator).";
            dialect = dialect with { Warning = isMixed ? warning : null };
            separator = (byte)' ';
            syntax |= HasEmptyFields(read(separator, syntax)) ? RowSyntax.None : RowSyntax.Blanks;
            rows = read(separator, syntax);
        }
        else if (!hasIntegers && !(rows.Count > 1 && rows.Skip(1).All(row => IsInteger(row.Fields[0]))))
        {
            // Below the first row of a table of strings, "% Arabica" is a value.
            syntax = RowSyntax.None;
        }

        var above = read(separator, syntax & RowSyntax.Blanks).FindAll(row => row.Start.Line < rows.FirstOrDefault()?.Start.Line);
        if (above is [.., var last] && IsHeader(last.Fields, rows, separator, settings))
        {
            dialect = dialect with { HasCommentHeader = true };
            rows.Insert(0, last);
            above.Remove(last);
        }

        var doubt = above.Find(row => CsvTokenizer.IsTag(row.Fields[0])) is { } tag ? RowFaults.Comment(path, tag.Start.Line) : null;
        return (dialect with { Separator = separator, Syntax = syntax, Warning = dialect.Warning ?? doubt }, rows);
    }

    private static bool IsInteger(byte[] field) => long.TryParse(field, CultureInfo.InvariantCulture, out _);

    // pandas writes a missing value as nothing between two spaces. Unlike padding, that gives all rows the width of a full one.
    private static bool HasEmptyFields(List<Row> rows) =>
        rows.TrueForAll(row => row.Fields.Length == rows[0].Fields.Length && !row.Fields.Any(field => field.Contains((byte)'\t')))
        && rows.Exists(row => row.Fields.All(field => field.Length > 0))
        && rows.Exists(row => row.Fields.SkipLast(1).Any(field => field.Length == 0));

    // Above numbers, the last comment may be the header, as in SNAP's files. Any sentence has spaces, so only "#src dst" counts there.
    private static bool IsHeader(byte[][] comment, List<Row> rows, byte separator, CsvSettings settings) =>
        (separator == ' '
            ? CsvTokenizer.IsTag(comment[0]) && comment.Length == rows[0].Fields.Length
            : comment.Length >= TableWidth(rows))
        && !(CsvTokenizer.IsTag(comment[0]) && comment.Any(IsInteger))
        && rows[0].Fields.Any(field => NumberText.IsNumber(field))
        && (settings.HasHeader ?? HasHeader(comment, rows, settings));
}
