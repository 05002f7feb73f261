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
    public static TableReading Read(DuckDBConnection database, FoundFiles table, bool isWhole)
    {
        var (files, typed, options) = (table.Files, table.Types, table.Options);
        var given = options.Sql(options.ForJson.Concat(["dateformat", "timestampformat"]));
        var call = $"FROM {table.Function}({Database.List(files)}, hive_partitioning = false{given}";
        var columns = ResultColumns.Of(database, isWhole ? $"{call}, {Everything})" : $"{call})", [])
            .Select(column => column with { Type = typed.GetValueOrDefault(column.Name)?.ReadAs ?? column.Type }).ToList();
        var (partitions, hive) = TableReading.Partitions(database, files, table);
        var isDelimited = table.Function == "read_ndjson" || (files is [var only] && HasLines(only));
        var format = options.Text("format") is { } named and not "auto" ? named : isDelimited ? "newline_delimited" : "auto";
        var layout = $"format = {SqlText.Quoted(format)}, {hive}{options.Sql("ignore_errors", "maximum_object_size")}";
        var types = columns.Select(column => new SqlType(column.Type)).ToList();
        var asText = $"read_json({Database.List(files)}, {Options(TextIfConverted)})";
        if (!AreKeys(database, columns, asText))
            return JsonKeys.Reading(database, new FileGroup(files, table.Function, $"{Everything}, {hive}{given}"));

        var all = columns.Zip(types).SelectMany(column => column.Second.Leaves(SqlText.Identifier(column.First.Name))
            .Select((leaf, place) => (column.First.Name, Place: place, leaf.Leaf, leaf.Values))).ToList();
        var texts = all.Where(leaf => leaf.Leaf.Text == ColumnReading.Text && !typed.ContainsKey(leaf.Name)).Select(leaf => leaf.Values);
        var dates = JsonDates.Among(database, [.. texts], asText, isWhole);
        var leaves = all.FindAll(leaf => IsConverted(leaf.Leaf) || dates.Contains(leaf.Values));
        var surveys = Survey(database, asText, [.. leaves.Select(leaf => leaf.Values)], isWhole, out var records);
        var isSampled = !isWhole && (records >= TableReadings.SampleRows || files.Count > SampleFiles);
        var forms = ColumnForm.Decide(surveys, (byte)',', decimalComma: false, dayFirst: null);
        var objects = new FileGroup(files, "read_json_objects", layout);
        var mayLoseDigits = forms.Zip(surveys).Any(leaf => leaf.First.Digits is not null || MayBeRounded(leaf.Second));
        if (mayLoseDigits && isSampled)
            return Read(database, table, isWhole: true);

        if (mayLoseDigits)
        {
            var written = $"({JsonText.Reading(objects, Columns(TextIfConverted), partitions).Query(false)})";
            surveys = Survey(database, written, [.. leaves.Select(leaf => leaf.Values)], isWhole: true, out _);
            forms = ColumnForm.Decide(surveys, (byte)',', decimalComma: false, dayFirst: null);
        }

        var readings = leaves.Index().ToDictionary(leaf => leaf.Item.Leaf, leaf =>
            options.DateFormats.FirstOrDefault(option => option.Type == leaf.Item.Leaf.Text) is { Format: not null } date
                ? ColumnReading.Declared(date.Type, date.Format)
                : Reading(files[0], leaf.Item.Name, leaf.Item.Leaf.Text, surveys[leaf.Index], forms[leaf.Index], isSampled));
        var firstFiles = $"read_json({Database.List(files.Take(SampleFiles))}, {Options(TextIfConverted)})";
        var alwaysThere = isSampled ? JsonKeys.WithoutGaps(database, columns, firstFiles) : [];
        var select = TableReading.Select(
            columns.Zip(types, (column, type) =>
            {
                var name = SqlText.Identifier(column.Name);
                var value = type.Convert(name, (leaf, read) => Of(leaf).Value(read));

                // A record that lacks the key may have it in another case.
                if (alwaysThere.Contains(column.Name))
                    value = $"CASE WHEN {name} IS NULL THEN {ColumnReading.Error(files[0])} ELSE {value} END";

                return (column.Name, typed.GetValueOrDefault(column.Name)?.Of(value) ?? value);
            }),
            partitions);
        var example = columns.Zip(types, (column, type) => $"{JsonSerializer.Serialize(column.Name)}: {type.Example(Example)}");
        var group = new FileGroup(files, "read_json", Options(leaf => Of(leaf).ReadAs), select);
        var sparse = columns.Select(column => column.Name).Where(name => isSampled && !alwaysThere.Contains(name)).ToList();
        var reading = typed.Count > 0 || forms.Any(form => form.Digits is not null)
            ? JsonText.Reading(objects with { Select = select }, Columns(leaf => Of(leaf).ReadAs), partitions)
            : new TableReading([group])
            {
                IsSampled = isSampled,
                FirstRows = files.Count > SampleFiles ? 0 : records,
                GroupsFor = isUsed => [sparse.Where(isUsed).ToList() is [_, ..] keys ? group with { Search = new(' ', 0, keys) } : group],
                ForAllColumns = !isSampled ? null : new Detecting(
                    files, $"{{{string.Join(", ", example)}}}", hive + options.Sql(options.ForJson.Except(["format"])), select, columns),
            };
        return reading with
        {
            OwnColumns = columns.ConvertAll(column => column.Name),
            Doubts = [.. from leaf in leaves.Index()
                         let doubt = forms[leaf.Index].Doubt
                         where doubt is not null && (leaf.Item.Leaf.Text == "JSON" || doubt.Kind == DoubtKind.StrayText)
                         let place = doubt.Describe(files.Count == 1 ? files[0] : $"{files[0]} and the files after it", leaf.Item.Name)
                         select new ColumnDoubt(leaf.Item.Name, leaf.Item.Place, $"{place} {ColumnDoubt.Remedy(leaf.Item.Name)}")],
        };

        ColumnReading Of(SqlType leaf) => readings.GetValueOrDefault(leaf) ?? ColumnReading.Plain(leaf.Text);

        string Example(SqlType leaf) => Of(leaf).ReadAs switch
        {
            "DOUBLE" => "0.5",
            ColumnReading.Text => "\"text\"",
            _ => "null",
        };

        List<ResultColumn> Columns(Func<SqlType, string> leaf) =>
            [.. columns.Zip(types, (column, type) => column with { Type = type.With(leaf) })];

        string Options(Func<SqlType, string> leaf) => $"columns = {TableReading.Struct(Columns(leaf))}, records = 'true', {layout}";

        static string TextIfConverted(SqlType leaf) => IsConverted(leaf) ? ColumnReading.Text : leaf.Text;
    }

    /// <summary>DuckDB generates names for non-object values, empty keys, and keys that differ only in case.</summary>
    private static bool AreKeys(DuckDBConnection database, List<ResultColumn> columns, string rows)
    {
        var counts = columns.Where(column => MadeUpName().IsMatch(column.Name))
            .Select(column => $"count({SqlText.Identifier(column.Name)})").ToList();
        var query = $"SELECT least({string.Join(", ", counts)}) FROM (FROM {rows} LIMIT {TableReadings.SampleRows})";
        return columns is not [{ Name: "json" }] && (counts.Count == 0 || Database.Rows(database, query, row => row.GetInt64(0))[0] > 0);
    }

    /// <summary>DuckDB prints a large double with an exponent, however the file writes it.</summary>
    private static bool MayBeRounded(ColumnSurvey survey) =>
        survey.Seen.HasFlag(ColumnSurvey.Traits.BeyondDouble) && survey.FractionDigits >= FileColumn.DoubleDigits;

    private static bool IsConverted(SqlType leaf) =>
        leaf.Text is "BIGINT" or "UBIGINT" or "HUGEINT" or "DOUBLE" or "DATE" or ColumnReading.Timestamp or "JSON";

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
        if (form.Digits is var (precision, scale) && ColumnReading.Exact(precision, scale) is var exact)
            return new ColumnReading(exact, ColumnReading.Text, value => $"({TypedColumn.WithoutMarkers(value)})::{exact}");

        if (type == "JSON")
            return Mixed(file, form, isSampled);

        if (form.Kind == ValueKind.Id && type == "DOUBLE")
        {
            // Detection gives the type JSON to numbers among strings.
            return new ColumnReading(ColumnReading.Text, ColumnReading.Text, value => $"trim({value}::VARCHAR, '\"')");
        }

        if (JsonDates.Reading(file, column, survey, form, isSampled) is { } dates)
            return dates;

        var isSmall = survey.WholeDigits < ColumnReading.LargeDigits && !survey.Seen.HasFlag(ColumnSurvey.Traits.Floating);
        if (isSampled && type == "DOUBLE" && isSmall)
            return ColumnReading.SmallDouble(file);

        return form is { HasNanoseconds: true, HasOffset: false } ? ColumnReading.Checked(ColumnReading.Nanoseconds, file, asText: true)
            : type == ColumnReading.Timestamp ? ColumnReading.InUtc(file)
            : isSampled ? ColumnReading.Checked(type, file, survey.Seen.HasFlag(ColumnSurvey.Traits.BeyondDouble))
            : ColumnReading.Plain(type);
    }

    /// <summary>Reads values of several types, or nulls. As JSON, numbers would be compared letter by letter.</summary>
    private static ColumnReading Mixed(string file, ColumnForm form, bool isSampled)
    {
        if (form is { Kind: ValueKind.Empty } && isSampled)
            return ColumnReading.Unsettled("JSON", file) with { ReadAs = "JSON" };

        if (form is not { Kind: ValueKind.Integer or ValueKind.Number, Unit: '\0', Doubt: null })
            return ColumnReading.Plain("JSON");

        var type = form.Kind == ValueKind.Integer ? "BIGINT" : "DOUBLE";
        var number = ColumnReading.Number(type, decimalComma: false, file);
        return number with { ReadAs = "JSON", Value = value => number.Value(TypedColumn.WithoutMarkers($"({value}->>'$')")) };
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

    /// <summary>
    /// A reading that fails for a key that first occurs beyond the sample; with given columns DuckDB would skip it.
    /// DuckDB detects the columns here, and an example record before the files makes it choose the wider types that the checks need.
    /// </summary>
    internal sealed record Detecting(IReadOnlyList<string> Files, string Example, string Options, string Select, List<ResultColumn> Columns)
    {
        public const string File = "\"cluster file\"";

        /// <summary>Whether a query's result would lack a later key.</summary>
        public bool IsNeededBy(TableUses uses) => uses.HasStar || UsesObject(uses);

        public string Query(string folder, string fileColumns, TableUses? uses)
        {
            // DuckDB reports an unknown key only if it reads all columns.
            var tests = string.Concat(Columns.Select(column => $"{SqlText.Identifier(column.Name)} IS NULL, "));
            var all = uses is not null && (uses.HasPartialStar || UsesObject(uses)) ? $" AND coalesce({tests}true) IS NOT NULL" : "";
            var partitions = Files[0].Split('/', Path.DirectorySeparatorChar)[..^1].Where(name => HivePartitions.TryParse(name, out _));
            var example = Path.Combine(
                Directory.CreateDirectory(Path.Combine([folder, .. partitions])).FullName, $"{Guid.NewGuid():N}.json");
            System.IO.File.WriteAllText(example, Example);
            return string.Create(CultureInfo.InvariantCulture, $"""
                SELECT {Select}{fileColumns}
                FROM read_json({Database.List([example, .. Files])}, {Options},
                    filename = 'cluster file', maximum_sample_files = {SampleFiles + 1})
                WHERE {File} <> {SqlText.Quoted(example)}{all}
                """);
        }

        private bool UsesObject(TableUses uses) => Columns.Exists(column => UsesObject(uses, new SqlType(column.Type, column.Name)));

        private static bool UsesObject(TableUses uses, SqlType type) => type.Text.Contains("STRUCT(", StringComparison.Ordinal)
            && ((type.Name.Length > 0 && uses.UsesWhole(type.Name)) || type.Children.Any(child => UsesObject(uses, child)));
    }
}
