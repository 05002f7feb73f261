using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using Padding = Cluster.Query.SavedCsv.Padding;

namespace Cluster.Query;

/// <summary>
/// Combines CSV files into one table, matching columns by name. DuckDB reads the files in place if it can, and otherwise a copy.
/// </summary>
internal static partial class CsvTable
{
    /// <summary>Matches DuckDB's sample size. Later files are inspected only if they have a new header.</summary>
    private const int SampleFiles = 10;

    /// <summary>How the files are read; null if none has a row.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="table">The files, in UTF-8.</param>
    /// <param name="isWhole">Whether all rows are inspected.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="maxBytes">The maximum total size of the converted copies in that folder.</param>
    /// <exception cref="TableException">The files do not form a table.</exception>
    public static TableReading? Read(DuckDBConnection database, FoundFiles table, bool isWhole, string folder, long maxBytes)
    {
        var files = new List<CsvFile>();
        foreach (var path in table.Files)
        {
            // Only all rows above it tell whether a row has their totals.
            var needsAll = isWhole || FileTail.HasLabel(path);
            if (!needsAll && files.Count >= SampleFiles && WithSameHeader(files, path) is { } same)
                same.Paths.Add(path);
            else if (CsvFile.Inspect(database, path, table.Options, needsAll) is { } file)
                files.Add(file);
        }

        if (files.Count == 0)
            return null;

        CsvFile.Decide(files);
        var isSampled = files.Exists(file => file.IsSampled);
        var hasUncheckedTotals = isSampled && files.Exists(file => file.Saved.TotalsLabels.Count > 0);
        if (!hasUncheckedTotals && files.TrueForAll(file => file.Sniffed is not null)
            && InPlace(database, files, table, isSampled) is { } inPlace)
        {
            return inPlace;
        }

        if (isSampled)
            return Read(database, table, isWhole: true, folder, maxBytes);

        var columns = CsvColumn.Of(database, files, file => file.OwnNames(), table);
        return Described(CsvCopy.Write(database, files, columns, table, folder, maxBytes), columns);
    }

    private static TableReading Described(TableReading reading, List<CsvColumn> columns) => reading with
    {
        OwnColumns = columns.ConvertAll(column => column.Name),
        Doubts = [.. columns.Where(column => column.Doubt is not null).Select(column => new ColumnDoubt(column.Name, 0, column.Doubt!))],
    };

    private static CsvFile? WithSameHeader(List<CsvFile> files, string path) =>
        SavedCsv.Head(path, files.Max(file => file.Saved.Preamble.Length)) is { } head
            ? files.Find(file => file.Sniffed is { IsOtherDialect: false } && head.AsSpan().StartsWith(file.Saved.Preamble))
            : null;

    /// <summary>DuckDB refuses some rows that the rules allow, such as those of a file whose line ends or date formats change.</summary>
    private static bool FindsRows(DuckDBConnection database, TableReading reading, List<CsvFile> files, List<CsvColumn> columns)
    {
        var counts = columns.Where(column => column is { Refusal: null, Typed: null })
            .Select(column => $", count({SqlText.Identifier(column.Name)})");
        try
        {
            var query = $"SELECT count(*){string.Concat(counts)} FROM ({reading.Query(false)})";
            var rows = Database.Rows(database, query, row => row.GetInt64(0));

            // In a table of one column, an empty line is a missing value.
            return rows[0] == files.Sum(file => file.Saved.Rows) || files.Exists(file => file.Saved.Surveys.Length == 1);
        }
        catch (DuckDBException e) when (ColumnReading.IsRowFault(e))
        {
            return false;
        }
    }

    /// <summary>Returns null if a value must be converted.</summary>
    private static TableReading? InPlace(DuckDBConnection database, List<CsvFile> files, FoundFiles table, bool isSampled)
    {
        var columns = CsvColumn.Of(database, files, file => [.. file.Sniffed!.Columns.Select(column => column.Name)], table);
        var (partitions, hive) = TableReading.Partitions(database, [.. files.SelectMany(file => file.Paths)], table);
        var (first, missing) = (files[0].Saved.Path, table.Options.Texts("nullstr"));
        var groups = new List<(FileGroup Group, CsvFile File, ResultColumn[] Read)>();
        foreach (var file in files)
        {
            var sniffed = file.Sniffed!;
            var read = sniffed.Columns.Select(column => column with { Type = ColumnReading.Text }).ToArray();
            var values = new List<(string, string)>();
            foreach (var column in columns)
            {
                var (type, value) = (column.Type, $"NULL::{column.Type}");
                if (column.Places.TryGetValue(file, out var index))
                {
                    if (Reading(file, column, first, isSampled) is not { } own || Cleaned(own, file, column, missing, first) is not { } how)
                        return null;

                    read[index] = read[index] with { Type = how.ReadAs };
                    (type, value) = (how.Type, how.Value(SqlText.Identifier(read[index].Name)));
                }

                var widened = type == column.Type ? value : $"({value})::{column.Type}";
                values.Add((column.Name, column.Typed?.Of($"({value})::VARCHAR") ?? widened));
            }

            var options = $"{sniffed.Options}, auto_detect = false, columns = {TableReading.Struct(read)}, {hive}";
            var group = new FileGroup(file.Paths, "read_csv", options, TableReading.Select(values, partitions));
            groups.Add((group with { Csv = sniffed.Lines, Search = SignsOf(file, table.Options) }, file, read));
        }

        var reading = new TableReading(Layouts(_ => true))
        {
            GroupsFor = Layouts,
            IsSampled = isSampled,
            FirstRows = files[0].Saved.Rows,
            IsDivisible = files.TrueForAll(file => file.Sniffed!.HasPlainLines),
        };
        return isSampled || FindsRows(database, reading, files, columns) ? Described(reading, columns) : null;

        FileGroup[] Layouts(Func<string, bool> isUsed) =>
        [
            .. groups.Select(one => one.Group with { Where = RowsOfData(one.File, one.Read, first, isUsed) })
                .GroupBy(group => (group.Options, group.Select, group.Where, group.Search))
                .Select(same => same.First() with
                {
                    Files = [.. same.SelectMany(group => group.Files)],
                    Csv = same.First().Csv! with { HasQuotes = same.Any(group => group.Csv!.HasQuotes) },
                }),
        ];
    }

    /// <summary>
    /// The condition that leaves out known totals. Beyond a sample, it fails for what may be an empty row or a repeated header. A column
    /// that had no gaps suffices for that. It costs nothing if the query uses that column anyway.
    /// </summary>
    private static string? RowsOfData(CsvFile file, ResultColumn[] read, string table, Func<string, bool> isUsed)
    {
        var (saved, names) = (file.Saved, Array.ConvertAll(read, column => SqlText.Identifier(column.Name)));
        if (saved.TotalsLabels.Count > 0)
            return $"NOT list_contains({Database.List(saved.TotalsLabels)}, coalesce(trim({names[0]}::VARCHAR), ''))";

        if (!file.IsSampled || saved.Surveys.Length == 1)
            return null;

        var full = Enumerable.Range(0, saved.Surveys.Length).Where(column => saved.Surveys[column].Missing == 0)
            .OrderByDescending(column => isUsed(read[column].Name)).FirstOrDefault(-1);
        var isEmpty = string.Join(" AND ", (full < 0 ? names : [names[full]]).Select(name => $"{name} IS NULL"));
        var key = Math.Max(full, 0);
        var isHeader = saved.Dialect.HasHeader && read[key].Type == ColumnReading.Text
            ? $" OR {names[key]} = {SqlText.Quoted(saved.Dialect.Names[key])}"
            : "";
        return $"CASE WHEN {isEmpty}{isHeader} THEN {ColumnReading.Error(table)} ELSE true END";
    }

    private static LateSigns? SignsOf(CsvFile file, ReadOptions options)
    {
        var separator = options.ForDuckDb.Contains("delim") && options.Text("delim") is [var own, ..] ? own : file.Sniffed!.Lines.Delimiter;
        var doubtsQuotes = (file.Saved.Dialect.Syntax & (RowSyntax.NoQuotes | RowSyntax.TrustedQuotes)) == 0;
        return file.IsSampled ? new LateSigns(separator, doubtsQuotes ? file.Saved.Surveys.Length : 0, Keys: []) : null;
    }

    /// <summary>Adds the removal of markers and spaces to a reading. Returns null if only a copy can tell the spaces apart.</summary>
    private static ColumnReading? Cleaned(ColumnReading reading, CsvFile file, CsvColumn column, string[] missing, string table)
    {
        var (index, isText) = (column.Places[file], column.Type == ColumnReading.Text);
        var markers = missing.Union(isText ? [] : file.Saved.Markers.GetValueOrDefault(index) ?? []).ToList();
        reading = markers.Count > 0 ? reading.Without(markers, table) : reading;
        return file.Saved.Spaces.ElementAtOrDefault(index) switch
        {
            Padding.Both when file.Saved.Rows < TableReadings.SampleRows => null,
            var spaces when spaces.HasFlag(Padding.Ignored) => reading.Trimmed(table),
            Padding.None when isText && file.IsSampled => reading.WithoutSpaces(table),
            _ => reading,
        };
    }

    /// <summary>How DuckDB reads a column of a file in place; null if it cannot.</summary>
    private static ColumnReading? Reading(CsvFile file, CsvColumn column, string table, bool isSampled)
    {
        var index = column.Places[file];
        var (form, type, guessed) = (file.Form(index), file.Type(index), file.Sniffed!.Columns[index].Type);
        if (column.Refusal is { } refusal)
            return isSampled ? ColumnReading.Unsettled(column.Type, table) : ColumnReading.Refused(column.Type, refusal);

        if (column.Typed is { IsNumber: false })
            return ColumnReading.Plain(ColumnReading.Text);

        if (type is null || column.Type == ColumnReading.Text)
        {
            return type is null && file.IsSampled ? ColumnReading.Empty(column.Type, table)
                : column.Type == ColumnReading.Text ? ColumnReading.Plain(column.Type)
                : new ColumnReading(column.Type, ColumnReading.Text, _ => $"NULL::{column.Type}");
        }

        if (form.Kind is ValueKind.Integer or ValueKind.Number)
            return NumberReading(file, column, table, isSampled);

        if (form.Clock != ClockKind.None)
            return column.Typed is null ? ColumnReading.Clock(column.Type, table) : null;

        var format = guessed == "DATE" ? file.Sniffed.DateFormat : guessed == ColumnReading.Timestamp ? file.Sniffed.TimestampFormat : null;
        if (form is { Kind: ValueKind.Date, IsPlain: false } && type == guessed && format?.Contains("%Y", StringComparison.Ordinal) == true)
        {
            // A sorted file may begin with nothing but 01/01/2024.
            return isSampled && form.DayFirst is null && DayAndMonth().Match(format) is { Success: true } mark
                && mark.Groups[1].Value != "."
                ? ColumnReading.Unsettled(type, table)
                : ColumnReading.Formatted(type, table, DayAndMonth().Replace(format, form.DayFirst == false ? "%m$1%d" : "%d$1%m"));
        }

        if (!form.IsPlain || (form.Kind == ValueKind.Date && guessed == ColumnReading.Text))
            return null;

        return column.Typed is not null && DeclaredTypes.IsNumber(type) ? ColumnReading.NumberText(table)
            : format is not null && form.Kind == ValueKind.Text ? ColumnReading.Formatted(type, table, format)
            : file.IsSampled ? ColumnReading.Checked(type, table, asText: true)
            : ColumnReading.Plain(type);
    }

    private static ColumnReading? NumberReading(CsvFile file, CsvColumn column, string table, bool isSampled)
    {
        var (form, survey) = (file.Form(column.Places[file]), file.Survey(column.Places[file]));
        var isExact = column.Typed is not null || column.Type is not ("BIGINT" or "DOUBLE");
        if (!isExact && form is { DecimalComma: true, Unit: '\0' })
            return ColumnReading.Number(column.Type, decimalComma: true, table);

        // Long numbers in the sample show that a program has printed doubles, which DuckDB reads faster.
        var hasDoubles = column.Type == "DOUBLE" && survey.WholeDigits + survey.FractionDigits > FileColumn.DoubleDigits;
        var staysDouble = column.Type == "DOUBLE" && survey.Seen.HasFlag(ColumnSurvey.Traits.Floating);
        return !form.IsPlain ? null
            : column.Typed is not null ? ColumnReading.NumberText(table)
            : isExact && isSampled ? ColumnReading.Unsettled(column.Type, table)
            : !file.IsSampled || staysDouble ? ColumnReading.Plain(column.Type)
            : hasDoubles && survey.WholeDigits < ColumnReading.LargeDigits ? ColumnReading.SmallDouble(table)
            : ColumnReading.Number(column.Type, decimalComma: false, table);
    }

    [GeneratedRegex("^%[dm](.)%[dm]")]
    private static partial Regex DayAndMonth();
}
