using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// Combines CSV files into one table, matching columns by name. DuckDB reads the files in place if it can, and otherwise a copy.
/// </summary>
internal static partial class CsvTable
{
    /// <summary>Matches DuckDB's sample size. Later files are inspected only if they have a new header.</summary>
    private const int SampleFiles = 10;

    /// <summary>How the files are read; null if none has a row, or the rules find no table in one.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="paths">The files.</param>
    /// <param name="types">The columns that are read for their targets.</param>
    /// <param name="isWhole">Whether all rows are inspected.</param>
    /// <param name="folder">A folder that is deleted after the query.</param>
    /// <param name="maxBytes">The maximum total size of the converted copies in that folder.</param>
    /// <exception cref="TableException">The files do not form a table.</exception>
    public static TableReading? Read(
        DuckDBConnection database, IReadOnlyList<string> paths, Dictionary<string, TypedColumn> types, bool isWhole, string folder,
        long maxBytes)
    {
        var (files, warnings) = (new List<CsvFile>(), new List<(string?, string)>());
        foreach (var path in paths)
        {
            if (!isWhole && files.Count >= SampleFiles && WithSameHeader(files, path) is { } same
                && SavedCsv.LastRow(path, same.Saved.Dialect.Separator) is { IsEmptyRow: false } last)
            {
                same.Paths.Add(path);
                warnings.AddRange(last.IsTotals ? [(null, SavedCsv.TotalsWarning(path, null))] : []);
            }
            else if (!TryInspect(path, isWhole, out var saved))
            {
                return null;
            }
            else if (saved is not null)
            {
                files.Add(new CsvFile(saved, SniffedCsv.Of(database, saved, isWhole)));
                warnings.AddRange(saved.Warnings.Select(warning => ((string?)null, warning)));
            }
        }

        if (files.Count == 0)
            return null;

        CsvFile.Decide(files);
        var isSampled = files.Exists(file => file.IsSampled);
        if (files.TrueForAll(file => file.Sniffed is not null) && InPlace(database, files, types, isWhole, isSampled) is { } inPlace)
            return inPlace with { IsSampled = isSampled, Warnings = [.. warnings, .. inPlace.Warnings] };

        if (isSampled)
            return Read(database, paths, types, isWhole: true, folder, maxBytes);

        var columns = CsvColumn.Of(files, file => file.OwnNames(), types, warnings);
        return CsvCopy.Write(database, files, columns, types, folder, maxBytes) with
        {
            Warnings = warnings,
            TextWarnings = [.. Padded(columns, "They are removed; quotes around the value would keep them.")],
        };
    }

    /// <summary>A warning for each text column that has spaces around a value.</summary>
    private static IEnumerable<(string Column, string Text)> Padded(List<CsvColumn> columns, string outcome) =>
        from column in columns
        where column.Type == ColumnReading.Text
        from place in column.Places.Where(one => one.Key.Saved.PaddedLines.ContainsKey(one.Value)).Take(1)
        select (column.Name, $"Column '{column.Name}' has spaces around its value in line "
            + $"{place.Key.Saved.PaddedLines[place.Value]} of {place.Key.Saved.Path}. {outcome}");

    private static bool TryInspect(string path, bool isWhole, out SavedCsv? saved)
    {
        try
        {
            saved = SavedCsv.Inspect(path, isWhole);
            return true;
        }
        catch (TableException e) when (e is { IsRagged: false, IsNotText: false } && !WorkbookText.IsWorkbook(path))
        {
            // For example, the first row is longer than the sample. DuckDB then reads the file or reports the error.
            saved = null;
            return false;
        }
    }

    private static CsvFile? WithSameHeader(List<CsvFile> files, string path) =>
        SavedCsv.Head(path, files.Max(file => file.Saved.Preamble.Length)) is { } head
            ? files.Find(file => head.AsSpan().StartsWith(file.Saved.Preamble))
            : null;

    /// <summary>DuckDB refuses some rows that the rules allow, such as those of a file whose line ends or date formats change.</summary>
    private static bool Parses(DuckDBConnection database, TableReading reading, IEnumerable<CsvColumn> columns)
    {
        var counts = columns.Where(column => column is { Refusal: null, Typed: null })
            .Select(column => $", count({SqlText.Identifier(column.Name)})");
        try
        {
            Database.Run(database, $"SELECT count(*){string.Concat(counts)} FROM ({reading.Query(false)})");
            return true;
        }
        catch (DuckDBException e) when (ColumnReading.IsRowFault(e))
        {
            return false;
        }
    }

    /// <summary>Returns null if a value must be converted.</summary>
    private static TableReading? InPlace(
        DuckDBConnection database, List<CsvFile> files, Dictionary<string, TypedColumn> types, bool isWhole, bool isSampled)
    {
        var warnings = new List<(string?, string)>();
        var columns = CsvColumn.Of(files, file => [.. file.Sniffed!.Columns.Select(column => column.Name)], types, warnings);
        var (partitions, hive) = TableReading.Partitions(database, [.. files.SelectMany(file => file.Paths)], types);
        var groups = new List<FileGroup>();
        foreach (var file in files)
        {
            var sniffed = file.Sniffed!;
            var read = sniffed.Columns.Select(column => column with { Type = ColumnReading.Text }).ToArray();
            var values = new List<(string, string)>();
            foreach (var column in columns)
            {
                var index = column.Places[file];
                if (Reading(file, column, files[0].Saved.Path, isSampled) is not { } reading)
                    return null;

                if (column.Type != ColumnReading.Text && file.Saved.Markers.TryGetValue(index, out var markers))
                    reading = reading.Without(markers, files[0].Saved.Path);

                read[index] = read[index] with { Type = reading.ReadAs };
                var value = reading.Value(SqlText.Identifier(read[index].Name));
                values.Add((column.Name, column.Typed?.Of($"({value})::VARCHAR")
                    ?? (reading.Type == column.Type ? value : $"({value})::{column.Type}")));
            }

            var options = $"{sniffed.Options}, auto_detect = false, columns = {TableReading.Struct(read)}, {hive}";
            groups.Add(new FileGroup(file.Paths, "read_csv", options, TableReading.Select(values, partitions)) { Csv = sniffed.Lines });
        }

        warnings.AddRange(Padded(columns, "They are kept; trim() removes them.").Select(one => ((string?)one.Column, one.Text)));
        var table = new TableReading([.. groups.GroupBy(group => (group.Options, group.Select)).Select(same => same.First() with
        {
            Files = [.. same.SelectMany(group => group.Files)],
            Csv = same.First().Csv! with { HasQuotes = same.Any(group => group.Csv!.HasQuotes) },
        })]);
        return !isWhole || Parses(database, table, columns) ? table with { Warnings = warnings } : null;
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

        var format = guessed == "DATE" ? file.Sniffed.DateFormat : guessed == ColumnReading.Timestamp ? file.Sniffed.TimestampFormat : null;
        if (form is { Kind: ValueKind.Date, IsPlain: false } && type == guessed && format?.Contains("%Y", StringComparison.Ordinal) == true)
        {
            // A sorted file may begin with nothing but 01/01/2024.
            return isSampled && form.DayFirst is null && DayAndMonth().Match(format) is { Success: true } mark
                && mark.Groups[1].Value != "."
                ? ColumnReading.Unsettled(type, table)
                : ColumnReading.Formatted(type, table, DayAndMonth().Replace(format, form.DayFirst == false ? "%m$1%d" : "%d$1%m"));
        }

        // With semicolon separators, 1.000 may be a thousand. Postal codes sorted by state may have leading zeros only in later rows.
        var survey = file.Saved.Surveys[index];
        var asText = survey.Seen.HasFlag(ColumnSurvey.Traits.BeyondDouble) || file.Sniffed.Lines.Delimiter == ';' || survey.HasFixedWidth;
        if (!form.IsPlain || (form.Kind == ValueKind.Date && guessed == ColumnReading.Text))
            return null;

        return column.Typed is not null ? ColumnReading.NumberText(table)
            : format is not null && form.Kind == ValueKind.Text ? ColumnReading.Formatted(type, table, format)
            : file.IsSampled ? ColumnReading.Checked(type == "BIGINT" ? column.Type : type, table, asText)
            : ColumnReading.Plain(type);
    }

    [GeneratedRegex("^%[dm](.)%[dm]")]
    private static partial Regex DayAndMonth();
}
