using System.Globalization;
using System.Text;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>How DuckDB reads a CSV file in place: its dialect, and the types that DuckDB guesses from its first rows.</summary>
internal sealed record SniffedCsv(CsvLines Lines, IReadOnlyList<ResultColumn> Columns, string? DateFormat, string? TimestampFormat)
{
    /// <summary>The options for the dialect.</summary>
    public string Options => OptionsOf(Lines);

    /// <summary>Whether only DuckDB can read the rows.</summary>
    public bool IsOtherDialect { get; private init; }

    /// <summary>Returns null if DuckDB does not find the rows that <paramref name="file"/> has.</summary>
    /// <exception cref="TableException">A row does not fit the table in any dialect.</exception>
    public static SniffedCsv? Of(DuckDBConnection database, SavedCsv file, bool isWhole)
    {
        var mayHaveOtherDialect = file.Fault is not null || (file.HasOtherQuotes && !file.IsUntidy);
        if (mayHaveOtherDialect && InOtherDialect(database, file, isWhole) is { } other)
            return other;

        if (file.Fault is { } fault)
            throw fault;

        var lines = new CsvLines((char)file.Dialect.Separator, '"', '"', null, file.TitleLines, file.Dialect.HasHeader, file.HasQuotes);
        var sniffed = file.IsUntidy ? null : Sniff(database, file.Path, $", {OptionsOf(lines)}");

        // DuckDB counts a column after a separator that ends each line. Without a header, that may be a column of missing values.
        var count = file.Dialect.HasHeader ? file.Surveys.Length : int.MaxValue;
        return sniffed?.HasColumnsOf(file) == true ? sniffed with { Lines = lines, Columns = [.. sniffed.Columns.Take(count)] } : null;
    }

    /// <summary>
    /// Passes the fields and the line of each row, or of those of a sample, to an action. Comments are not counted as lines.
    /// </summary>
    public void ReadRows(DuckDBConnection database, string path, bool isWhole, Action<Func<int, ReadOnlySpan<byte>>, long> action)
    {
        var asText = TableReading.Struct(Columns.Select(column => column with { Type = ColumnReading.Text }));
        using var command = database.CreateCommand();
        command.UseStreamingMode = true;
        command.CommandText = $"FROM read_csv({SqlText.Quoted(path)}, {Options}, auto_detect = false, columns = {asText}, "
            + $"hive_partitioning = false){(isWhole ? "" : $" LIMIT {TableReadings.SampleRows}")}";
        using var reader = command.ExecuteReader();
        for (var line = Lines.Skip + (Lines.HasHeader ? 2L : 1L); reader.Read(); line++)
            action(column => Encoding.UTF8.GetBytes(reader.IsDBNull(column) ? "" : reader.GetString(column)), line);
    }

    private static string OptionsOf(CsvLines lines) => string.Create(CultureInfo.InvariantCulture,
        $"skip = {lines.Skip}, header = {(lines.HasHeader ? "true" : "false")}, delim = {Mark(lines.Delimiter)}, "
        + $"quote = {Mark(lines.Quote)}, escape = {Mark(lines.Escape)}, comment = {Mark(lines.Comment)}");

    private static string Mark(char? mark) => SqlText.Quoted($"{mark}");

    /// <summary>
    /// DuckDB also supports comments, single quotes and backslashes. By default, it would skip all rows before a ragged one.
    /// </summary>
    private static SniffedCsv? InOtherDialect(DuckDBConnection database, SavedCsv file, bool isWhole)
    {
        var sniffed = Sniff(database, file.Path, "");
        var hasOtherQuotes = sniffed?.Lines is { Quote: '\'' } or { Escape: '\\' };
        if (sniffed is null || sniffed.Lines.Delimiter != file.Dialect.Separator || sniffed.Lines.Skip > file.TitleLines)
            return null;

        var commentsExplainFault = file.Fault is not null && sniffed.Lines.Comment is not null;
        var hasOtherWidth = file.Fault is null && sniffed.Columns.Count != file.Surveys.Length;
        if (!(hasOtherQuotes || commentsExplainFault) || hasOtherWidth)
            return null;

        var surveys = sniffed.Columns.Select(_ => new ColumnSurvey()).ToArray();
        var rows = 0L;
        sniffed.ReadRows(database, file.Path, isWhole, (field, line) =>
        {
            rows++;
            for (var column = 0; column < surveys.Length; column++)
                surveys[column].See(field(column), line);
        });

        // DuckDB may mistake apostrophes at the start of one value and the end of a later one for quotes.
        if (file.Fault is null && rows != file.Rows)
            return null;

        file.Resurvey(surveys, isWhole || rows < TableReadings.SampleRows);
        return sniffed with { IsOtherDialect = true };
    }

    private static SniffedCsv? Sniff(DuckDBConnection database, string path, string options)
    {
        try
        {
            return Database.Rows(database, $"""
                SELECT Delimiter, Quote, "Escape", "Comment", SkipRows::INT, HasHeader, DateFormat, TimestampFormat,
                    list_transform("Columns", lambda item: item.name), list_transform("Columns", lambda item: item.type)
                FROM sniff_csv({SqlText.Quoted(path)}{options})
                """, Read)[0];
        }
        catch (DuckDBException e) when (e.ErrorType != DuckDB.NET.Native.DuckDBErrorType.Permission)
        {
            // The caller then converts the file, or reports its first invalid row.
            return null;
        }

        static SniffedCsv Read(DuckDBDataReader row) => new(
            new CsvLines(row.GetString(0)[0], MarkAt(row, 1) ?? '"', MarkAt(row, 2) ?? MarkAt(row, 1) ?? '"', MarkAt(row, 3),
                row.GetInt32(4), row.GetBoolean(5), HasQuotes: true),
            [.. row.GetFieldValue<List<string>>(8).Zip(row.GetFieldValue<List<string>>(9), (name, type) => new ResultColumn(name, type))],
            row.IsDBNull(6) ? null : row.GetString(6),
            row.IsDBNull(7) ? null : row.GetString(7));

        static char? MarkAt(DuckDBDataReader row, int column) => row.GetString(column) is [var mark and not '\0'] ? mark : null;
    }

    /// <summary>Below a title, the names show that DuckDB has skipped the same lines.</summary>
    private bool HasColumnsOf(SavedCsv file) => Columns.Count >= file.Surveys.Length
        && (file.TitleLines == 0 || Columns.Zip(file.Dialect.Names)
            .All(names => names.Second.Length == 0 || names.First.Name == names.Second));
}
