using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Combines JSON files into one table. DuckDB detects the columns; numbers and dates follow the rules for CSV files.</summary>
internal static partial class JsonTable
{
    /// <summary>Matches the number of files that DuckDB samples for type inference.</summary>
    private const int SampleFiles = 32;

    private const string Everything = "sample_size = -1, maximum_sample_files = -1";

    /// <summary>How the files are read. With <paramref name="isWhole"/> all their records are inspected.</summary>
    public static TableReading Read(
        DuckDBConnection database, IReadOnlyList<string> files, string function, Dictionary<string, TypedColumn> typed, bool isWhole)
    {
        var columns = Columns(database, files, function, isWhole, out var mixed)
            .ConvertAll(column => column with { Type = typed.GetValueOrDefault(column.Name)?.ReadAs ?? column.Type });
        var (partitions, hive) = TableReading.Partitions(database, files, typed);
        var isDelimited = function == "read_ndjson" || (files is [var only] && HasLines(only));
        var format = isDelimited ? "newline_delimited" : "auto";
        var types = columns.Select(column => new SqlType(column.Type)).ToList();
        var leaves = columns.Zip(types).SelectMany(column => column.Second.Leaves(SqlText.Identifier(column.First.Name))
            .Where(leaf => IsConverted(leaf.Leaf)).Select(leaf => (column.First.Name, leaf.Leaf, leaf.Values))).ToList();
        var asText = $"read_json({Database.List(files)}, {Options(leaf => IsConverted(leaf) ? ColumnReading.Text : leaf.Text)}, {hive})";
        if (!AreKeys(database, columns, asText))
            return new TableReading([new FileGroup(files, function, Everything)]) { IsDivisible = false };

        var surveys = Survey(database, asText, [.. leaves.Select(leaf => leaf.Values)], isWhole, out var records);
        var isSampled = !isWhole && (records >= TableReadings.SampleRows || files.Count > SampleFiles);
        var forms = ColumnForm.Decide(surveys, (byte)',', decimalComma: false, dayFirst: null);
        var readings = leaves.Index().ToDictionary(leaf => leaf.Item.Leaf, leaf => Reading(
            files[0], leaf.Item.Name, leaf.Item.Leaf.Text, surveys[leaf.Index], forms[leaf.Index],
                isSampled || mixed.Contains(leaf.Item.Name)));
        var select = TableReading.Select(
            columns.Zip(types, (column, type) =>
            {
                var value = type.Convert(SqlText.Identifier(column.Name), (leaf, read) => Of(leaf).Value(read));
                return (column.Name, typed.GetValueOrDefault(column.Name)?.Of(value) ?? value);
            }),
            partitions);
        if (typed.Count > 0)
        {
            var read = columns.Zip(types, (column, type) => column with { Type = type.With(leaf => Of(leaf).ReadAs) });
            return JsonText.Reading(
                new FileGroup(files, "read_json_objects", $"format = '{format}', {hive}", select), [.. read], mixed, partitions);
        }

        var example = columns.Zip(types, (column, type) => $"{JsonSerializer.Serialize(column.Name)}: {type.Example(Example)}");
        return new TableReading([new FileGroup(files, "read_json", $"{Options(leaf => Of(leaf).ReadAs)}, {hive}", select)])
        {
            IsSampled = isSampled,
            ForAllColumns = isSampled ? new Detecting(files, $"{{{string.Join(", ", example)}}}", hive, select) : null,
        };

        ColumnReading Of(SqlType leaf) => readings.GetValueOrDefault(leaf) ?? ColumnReading.Plain(leaf.Text);

        string Example(SqlType leaf) => Of(leaf).ReadAs switch
        {
            "DOUBLE" => "0.5",
            ColumnReading.Text => "\"text\"",
            _ => "null",
        };

        string Options(Func<SqlType, string> leaf) =>
            $"columns = {TableReading.Struct(columns.Zip(types, (column, type) => column with { Type = type.With(leaf) }))}, "
            + $"format = '{format}', records = 'true'";
    }

    /// <summary>
    /// The columns that DuckDB finds. One that has text only beyond the sample keeps its type, so that the error names the line.
    /// </summary>
    private static List<ResultColumn> Columns(
        DuckDBConnection database, IReadOnlyList<string> files, string function, bool isWhole, out HashSet<string> mixed)
    {
        var call = $"FROM {function}({Database.List(files)}, hive_partitioning = false";
        var sampled = ResultColumns.Of(database, $"{call})", []).ToList();
        var all = isWhole ? [.. ResultColumns.Of(database, $"{call}, {Everything})", [])] : sampled;
        var columns = all.ConvertAll(column => column.Type == "JSON" ? sampled.Find(first => first.Name == column.Name) ?? column : column);
        mixed = [.. columns.Except(all).Select(column => column.Name)];
        return columns;
    }

    /// <summary>DuckDB generates names for non-object values, empty keys, and keys that differ only in case.</summary>
    private static bool AreKeys(DuckDBConnection database, List<ResultColumn> columns, string rows)
    {
        var counts = columns.Where(column => MadeUpName().IsMatch(column.Name))
            .Select(column => $"count({SqlText.Identifier(column.Name)})").ToList();
        var query = $"SELECT least({string.Join(", ", counts)}) FROM (FROM {rows} LIMIT {TableReadings.SampleRows})";
        return columns is not [{ Name: "json" }] && (counts.Count == 0 || Database.Rows(database, query, row => row.GetInt64(0))[0] > 0);
    }

    private static bool IsConverted(SqlType leaf) =>
        leaf.Text is "BIGINT" or "UBIGINT" or "HUGEINT" or "DOUBLE" or "DATE" or ColumnReading.Timestamp;

    private static ColumnSurvey[] Survey(DuckDBConnection database, string rows, List<string> leaves, bool isWhole, out long records)
    {
        var surveys = leaves.Select(_ => new ColumnSurvey()).ToArray();
        using var command = database.CreateCommand();
        command.UseStreamingMode = true;
        command.CommandText = $"SELECT {string.Concat(leaves.Select(values => $"array_to_string({values}, chr(10)), "))}1 "
            + $"FROM (FROM {rows}{(isWhole ? "" : $" LIMIT {TableReadings.SampleRows}")})";
        using var reader = command.ExecuteReader();
        for (records = 0; reader.Read(); records++)
        {
            for (var leaf = 0; leaf < surveys.Length; leaf++)
            {
                var values = Encoding.UTF8.GetBytes(reader.IsDBNull(leaf) ? "" : reader.GetString(leaf)).AsSpan();
                foreach (var value in MemoryExtensions.Split(values, (byte)'\n'))
                    surveys[leaf].See(values[value], records + 1);
            }
        }

        return surveys;
    }

    private static ColumnReading Reading(string file, string column, string type, ColumnSurvey survey, ColumnForm form, bool isSampled)
    {
        if (form.Kind == ValueKind.Id && type == "DOUBLE")
        {
            // Detection gives the type JSON to numbers among strings.
            return new ColumnReading(ColumnReading.Text, ColumnReading.Text, value => $"trim({value}::VARCHAR, '\"')");
        }

        if (survey.NoNumber?.Value is { } first && DayOrMonthFirst().IsMatch(first))
        {
            if (isSampled && form.DayFirst is null)
                return ColumnReading.Unsettled(type, file);

            if (form.Doubt is { Kind: DoubtKind.DateOrder } doubt)
            {
                return ColumnReading.Refused(type, $"'{column}' is '{doubt.Value}' in record {doubt.Line} of {file}, "
                    + "and no other date tells the order of day, month and year. "
                    + $"Give the format: FROM read_json({SqlText.Quoted(file)}, dateformat = '%d-%m-%Y').");
            }

            var day = form.DayFirst == false ? "%m-%d-%Y" : "%d-%m-%Y";
            return form.Kind == ValueKind.Date && FourDigitYear().IsMatch(first)
                ? ColumnReading.Formatted(type, file, day, $"{day} %H:%M:%S", $"{day} %H:%M:%S.%f", $"{day} %I:%M:%S %p")
                : ColumnReading.Plain(ColumnReading.Text);
        }

        return type == ColumnReading.Timestamp ? ColumnReading.InUtc(file)
            : isSampled ? ColumnReading.Checked(type, file, survey.Seen.HasFlag(ColumnSurvey.Traits.BeyondDouble))
            : ColumnReading.Plain(type);
    }

    /// <summary>Whether a file is JSON Lines: its first line is a whole object.</summary>
    private static bool HasLines(string file)
    {
        using var text = new FileStream(Disk.OpenShared(file), FileAccess.Read);
        var start = new byte[CsvDetection.SampleBytes];
        var lines = start.AsSpan(0, text.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)).TrimStart(" \t\r\n"u8);
        var first = lines[..(lines.IndexOf((byte)'\n') is var end and >= 0 ? end : lines.Length)];
        try
        {
            var reader = new Utf8JsonReader(first);
            var beginsObject = reader.Read() && reader.TokenType == JsonTokenType.StartObject;
            return beginsObject && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^C\d+$|_\d+$")]
    private static partial Regex MadeUpName();

    [GeneratedRegex(@"^\d\d?-\d\d?-")]
    private static partial Regex DayOrMonthFirst();

    [GeneratedRegex(@"-\d{4}")]
    private static partial Regex FourDigitYear();

    /// <summary>
    /// A reading that fails for a key that first occurs beyond the sample; with given columns DuckDB would skip it.
    /// DuckDB detects the columns here, and an example record before the files makes it choose the wider types that the checks need.
    /// </summary>
    internal sealed record Detecting(IReadOnlyList<string> Files, string Example, string Partitions, string Select)
    {
        private const string File = "\"cluster file\"";

        public string Query(string folder, bool withFileName)
        {
            var partitions = Files[0].Split('/', Path.DirectorySeparatorChar)[..^1].Where(name => HivePartitions.TryParse(name, out _));
            var example = Path.Combine(
                Directory.CreateDirectory(Path.Combine([folder, .. partitions])).FullName, $"{Guid.NewGuid():N}.json");
            System.IO.File.WriteAllText(example, Example);
            return string.Create(CultureInfo.InvariantCulture, $"""
                SELECT {Select}{(withFileName ? $", {StoreFiles.PathIn(File)} AS {TableUses.FileName}" : "")}
                FROM read_json({Database.List([example, .. Files])}, {Partitions},
                    filename = 'cluster file', maximum_sample_files = {SampleFiles + 1})
                WHERE {File} <> {SqlText.Quoted(example)}
                """);
        }
    }
}
