using System.Globalization;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>How DuckDB reads a CSV file in place: its dialect, and the types that DuckDB guesses from its first rows.</summary>
internal sealed record SniffedCsv(CsvLines Lines, IReadOnlyList<ResultColumn> Columns, string? DateFormat, string? TimestampFormat)
{
    /// <summary>The options for the dialect. They begin with <c>skip</c> and <c>header</c>.</summary>
    public string Options => Dialect + (Given["allow_quoted_nulls"] is null ? ", allow_quoted_nulls = false" : "");

    /// <summary>Whether only DuckDB can read the rows.</summary>
    public bool IsOtherDialect { get; private init; }

    /// <summary>Whether <see cref="Lines"/> says all about where a row ends.</summary>
    public bool HasPlainLines => !Given.ForDuckDb.Any();

    /// <summary>The separator of <see cref="OpenRows"/>. The rules take a semicolon as a hint at decimal commas.</summary>
    public char Separator => Lines.Delimiter == ';' ? ';' : ',';

    private ReadOptions Given { get; init; } = ReadOptions.None;

    private string Dialect => string.Create(CultureInfo.InvariantCulture,
        $"skip = {Lines.Skip}, header = {(Lines.HasHeader ? "true" : "false")}{Mark("delim", Lines.Delimiter)}{Mark("quote", Lines.Quote)}"
        + $"{Mark("escape", Lines.Escape)}{Mark("comment", Lines.Comment)}{Given.Sql(Given.ForDuckDb)}");

    /// <summary>Returns null if DuckDB does not find the rows that <paramref name="file"/> has.</summary>
    public static SniffedCsv? Of(DuckDBConnection database, SavedCsv file)
    {
        char? quote = file.Dialect.Syntax.HasFlag(RowSyntax.NoQuotes) ? null : '"';
        var lines = new CsvLines((char)file.Dialect.Separator, quote, quote, null, file.TitleLines, file.Dialect.HasHeader, file.HasQuotes);
        var sniffed = file.IsUntidy ? null : TrySniff(database, file.Path, $", {new SniffedCsv(lines, [], null, null).Dialect}");

        // DuckDB counts a column after a separator that ends each line. Without a header, that may be a column of missing values.
        var count = file.Dialect.HasHeader ? file.Surveys.Length : int.MaxValue;
        return sniffed?.HasColumnsOf(file) == true ? sniffed with { Lines = lines, Columns = [.. sniffed.Columns.Take(count)] } : null;
    }

    /// <summary>Finds comments, single quotes or backslashes that explain a file's rows; null if there are none.</summary>
    public static SniffedCsv? InOtherDialect(DuckDBConnection database, SavedCsv file, ReadOptions options)
    {
        var sniffed = TrySniff(database, file.Path, options.Sql("skip", "header", "delim", "quote", "escape"));
        var hasOtherQuotes = sniffed?.Lines is { Quote: '\'' } or { Escape: '\\' };

        // DuckDB would skip all rows before a ragged one.
        if (sniffed is null || sniffed.Lines.Delimiter != file.Dialect.Separator || sniffed.Lines.Skip > file.TitleLines)
            return null;

        var commentsExplainFault = file.Fault is not null && sniffed.Lines.Comment is not null;
        var hasOtherWidth = file.Fault is null && sniffed.Columns.Count != file.Surveys.Length;
        return (hasOtherQuotes || commentsExplainFault) && !hasOtherWidth ? sniffed with { IsOtherDialect = true } : null;
    }

    /// <summary>Lets DuckDB find what the options leave open. It may skip no more lines than the rules take for a title.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="path">The file.</param>
    /// <param name="options">The user's options.</param>
    /// <param name="plain">What the rules find without the options for DuckDB; null if they find no table.</param>
    public static SniffedCsv AsDeclared(DuckDBConnection database, string path, ReadOptions options, SavedCsv? plain)
    {
        var given = options.Sql(options.ForDuckDb.Union(["skip", "header", "delim", "quote", "escape"]));
        var sniffed = Sniff(database, path, given);
        if (options["skip"] is null && sniffed.Lines.Skip > (plain?.TitleLines ?? 0))
            sniffed = Sniff(database, path, string.Create(CultureInfo.InvariantCulture, $"{given}, skip = {plain?.TitleLines ?? 0}"));

        var lines = options.Settings.Quoting == false ? sniffed.Lines with { Quote = null, Escape = null } : sniffed.Lines;
        return sniffed with { Lines = lines, IsOtherDialect = true, Given = options };
    }

    /// <summary>Opens the rows of data as ordinary CSV. Comments are not counted as lines.</summary>
    public Stream OpenRows(DuckDBConnection database, string path)
    {
        var asText = TableReading.Struct(Columns.Select(column => column with { Type = ColumnReading.Text }));
        var query = $"FROM read_csv({SqlText.Quoted(path)}, {Options}, auto_detect = false, columns = {asText}, hive_partitioning = false)";
        return new QueryText(database, query, Separator);
    }

    private static SniffedCsv? TrySniff(DuckDBConnection database, string path, string options)
    {
        try
        {
            return Sniff(database, path, options);
        }
        catch (DuckDBException e) when (e.ErrorType != DuckDB.NET.Native.DuckDBErrorType.Permission)
        {
            // The caller then converts the file, or reports its first invalid row.
            return null;
        }
    }

    private static SniffedCsv Sniff(DuckDBConnection database, string path, string options)
    {
        return Database.Rows(database, $"""
            SELECT Delimiter, Quote, "Escape", "Comment", SkipRows::INT, HasHeader, DateFormat, TimestampFormat,
                list_transform("Columns", lambda item: item.name), list_transform("Columns", lambda item: item.type)
            FROM sniff_csv({SqlText.Quoted(path)}{options})
            """, Read)[0];

        static SniffedCsv Read(DuckDBDataReader row) => new(
            new CsvLines(MarkAt(row, 0) ?? ',', MarkAt(row, 1) ?? '"', MarkAt(row, 2) ?? MarkAt(row, 1) ?? '"', MarkAt(row, 3),
                row.GetInt32(4), row.GetBoolean(5), HasQuotes: true),
            [.. row.GetFieldValue<List<string>>(8).Zip(row.GetFieldValue<List<string>>(9), (name, type) => new ResultColumn(name, type))],
            row.IsDBNull(6) ? null : row.GetString(6),
            row.IsDBNull(7) ? null : row.GetString(7));

        static char? MarkAt(DuckDBDataReader row, int column) => row.GetString(column) is [var mark and not '\0'] ? mark : null;
    }

    private string Mark(string name, char? mark) => Given.ForDuckDb.Contains(name) ? "" : $", {name} = {SqlText.Quoted($"{mark}")}";

    /// <summary>Below a title, the names show that DuckDB has skipped the same lines.</summary>
    private bool HasColumnsOf(SavedCsv file) => Columns.Count >= file.Surveys.Length
        && (file.TitleLines == 0 || Columns.Zip(file.Dialect.Names)
            .All(names => names.Second.Length == 0 || names.First.Name == names.Second));

    /// <summary>The strings of a query as CSV. It has its own connection, because two of these may be open together.</summary>
    private sealed class QueryText : RowText
    {
        private readonly DuckDBConnection _connection;
        private readonly DuckDBCommand _command;
        private readonly char _separator;
        private DuckDBDataReader? _rows;

        public QueryText(DuckDBConnection database, string query, char separator)
        {
            (_connection, _separator) = (database.Duplicate(), separator);
            _connection.Open();
            _command = _connection.CreateCommand();
            (_command.CommandText, _command.UseStreamingMode) = (query, true);
        }

        protected override string? NextRow() => (_rows ??= _command.ExecuteReader()).Read()
            ? $"{string.Join(_separator, Enumerable.Range(0, _rows.FieldCount).Select(Field))}\n"
            : null;

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                _rows?.Dispose();
                _command.Dispose();
                _connection.Dispose();
            }

            base.Dispose(disposing);
        }

        private string Field(int column) => _rows!.IsDBNull(column) ? ""
            : _rows.GetString(column) is var text && (text.Length == 0 || text.AsSpan().ContainsAny([_separator, '"', '\r', '\n']))
                ? SqlText.Identifier(text)
                : text;
    }
}
