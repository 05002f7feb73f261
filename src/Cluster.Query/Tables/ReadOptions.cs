using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>The options of a call of <c>read_csv</c> or <c>read_json</c>. Each overrides only the rule that it names.</summary>
internal sealed class ReadOptions
{
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.Ordinal)
    {
        ["sep"] = "delim",
        ["delimiter"] = "delim",
        ["dtypes"] = "types",
        ["column_types"] = "types",
        ["column_names"] = "names",
        ["date_format"] = "dateformat",
        ["timestamp_format"] = "timestampformat",
    };

    /// <summary>The options that the rules apply in both formats, or that they make unnecessary.</summary>
    private static readonly string[] Common =
    [
        "encoding", "compression", "filename", "hive_partitioning", "hive_types", "hive_types_autocast", "union_by_name", "auto_detect",
        "sample_size", "maximum_sample_files", "files_to_sniff", "dateformat", "timestampformat",
    ];

    private static readonly string[] OfCsv =
        ["sheet", "header", "skip", "names", "types", "all_varchar", "nullstr", "decimal_separator", "thousands", "parallel"];

    private readonly Dictionary<string, JsonNode?> _values;

    private ReadOptions(Dictionary<string, JsonNode?> values) => _values = values;

    public static ReadOptions None { get; } = new([]);

    public JsonNode? this[string name] => _values.GetValueOrDefault(name);

    public bool InspectsAll => Text("sample_size") == "-1";

    /// <summary>The name of the column that shows each row's file; null if there is none.</summary>
    public string? FileColumn => this["filename"]?.GetValueKind() == JsonValueKind.String ? Text("filename")
        : Flag("filename") == true ? FileName
        : null;

    public string? Delimiter => Text("delim")?.Replace("\\t", "\t", StringComparison.Ordinal);

    /// <summary>The formats of dates and timestamps, for <c>strptime</c>.</summary>
    public IEnumerable<(string Type, string Format)> DateFormats =>
        from option in new (string Type, string? Format)[]
            { (ColumnReading.Timestamp, Text("timestampformat")), ("DATE", Text("dateformat")) }
        where option.Format?.Contains('%', StringComparison.Ordinal) == true
        select (option.Type, option.Format!);

    /// <summary>The options in the form of the shared rules.</summary>
    public CsvSettings Settings => new(
        Delimiter is [< '\x80' and var separator] ? (byte)separator : null,
        Text("decimal_separator") is { } sign ? sign == "," : Text("thousands") switch { "." => true, "," => false, _ => null },
        Flag("header"))
    {
        DayFirst = DateFormats.Select(option => option.Format.Replace("%-", "%", StringComparison.Ordinal) switch
        {
            ['%', 'd', ..] => true,
            ['%', 'm', ..] => false,
            _ => (bool?)null,
        }).LastOrDefault(),
        Quoting = Text("quote") switch { "" => false, "\"" => true, _ => null },
    };

    /// <summary>The options for a form of CSV that only DuckDB can split into fields, and those that no reader knows.</summary>
    public IEnumerable<string> ForDuckDb => _values.Keys.Except(Common).Except(OfCsv).Where(name => name switch
    {
        "delim" => Settings.Separator is null,
        "quote" => Settings.Quoting is null,
        "escape" => Text(name) != "\"" && Settings.Quoting != false,
        _ => true,
    });

    /// <summary>The options that the rules for JSON leave to DuckDB.</summary>
    public IEnumerable<string> ForJson => _values.Keys.Except(Common);

    /// <summary>All options but those that a file in UTF-8 no longer needs.</summary>
    public string ForText => Sql(_values.Keys.Except(["encoding", "compression"])).TrimStart(',', ' ');

    /// <summary>Whether some options declare all about a file's columns and faulty rows, so that no rule is left to apply.</summary>
    public static bool DeclareAll(IEnumerable<string> names) => names.Select(Canonical).ToHashSet() is var given
        && (given.Contains("columns") || given.IsSupersetOf(["types", "ignore_errors"]));

    /// <summary>How SQL spells an option of the shared rules.</summary>
    public static string Spell(ReadOption option) => "read_csv(path, " + option switch
    {
        ReadOption.Sheet => "sheet = 'name')",
        ReadOption.Header => "header = true), or false",
        ReadOption.Quoting => "quote = '') if quotes are ordinary characters, or quote = '\"' if they enclose values",
        ReadOption.Separator => "delim = ';')",
        ReadOption.DecimalSign => "decimal_separator = ','), or '.'",
        ReadOption.DateOrder => "dateformat = '%d/%m/%Y'), or the order that the file has",
        _ => "encoding = 'windows-1252')",
    };

    /// <summary>Evaluates the options of a call.</summary>
    public static ReadOptions Of(DuckDBConnection database, JsonObject call, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        var options = QueryTree.Options(call).ToList();
        if (options.Count == 0)
            return None;

        // DuckDB takes a bare word for a string, as in format = newline_delimited.
        var computed = options.Select(option => option.Value).Where(value => value["column_names"] is null);
        var (values, next) = (Evaluate(database, call, computed, parameters), 0);
        var all = new Dictionary<string, JsonNode?>(StringComparer.Ordinal);
        foreach (var (name, value) in options)
            all[Canonical(name)] = value["column_names"]?[0] ?? values[next++];

        return new(all);
    }

    /// <summary>Returns an array with the values of some arguments of a call.</summary>
    public static JsonNode Evaluate(
        DuckDBConnection database, JsonObject call, IEnumerable<JsonNode> arguments, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        var array = call["function"]!.DeepClone();
        (array["function_name"], array["children"]) = ("json_array", new JsonArray([.. arguments.Select(Unnamed)]));
        var text = ParseTree.ToText(database, QueryTree.ToStatement(QueryTree.Select([array], new JsonObject { ["type"] = "EMPTY" })));
        return JsonNode.Parse(Database.Rows(database, text, row => row.GetString(0), ResultColumns.Used(database, text, parameters))[0])!;

        static JsonNode Unnamed(JsonNode value)
        {
            var copy = value.DeepClone();
            copy["alias"] = "";
            return copy;
        }
    }

    public bool DeclareAll() => DeclareAll(_values.Keys);

    public string? Text(string name) => this[name]?.ToString();

    /// <exception cref="QueryException">The value is not a boolean.</exception>
    public bool? Flag(string name) => Text(name) is { } text
        ? PlainValues.Boolean(text) ?? throw new QueryException($"The option {name} takes true or false, not '{text}'.")
        : null;

    /// <exception cref="QueryException">The value is not a count.</exception>
    public int? Count(string name) => Text(name) is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count
        : throw new QueryException($"The option {name} takes an integer from 0, not '{text}'.");

    /// <summary>The items of a list, or a single string.</summary>
    public string[] Texts(string name) =>
        this[name] is JsonArray items ? [.. items.Select(item => $"{item}")] : Text(name) is { } text ? [text] : [];

    /// <summary>Those of some options that are given, as SQL text with a comma before each.</summary>
    public string Sql(params IEnumerable<string> names) =>
        string.Concat(names.Where(_values.ContainsKey).Select(name => $", {SqlText.Identifier(name)} = {Literal(this[name])}"));

    public ReadOptions With(string name, JsonNode value) => new(new(_values, StringComparer.Ordinal) { [name] = value });

    public override string ToString() => Sql(_values.Keys);

    private static string Canonical(string name) => Synonyms.GetValueOrDefault(name.ToLowerInvariant(), name.ToLowerInvariant());

    private static string Literal(JsonNode? value) => value switch
    {
        null => "NULL",
        JsonArray items => $"[{string.Join(", ", items.Select(Literal))}]",
        JsonObject fields => $"{{{string.Join(", ", fields.Select(field => $"{SqlText.Quoted(field.Key)}: {Literal(field.Value)}"))}}}",
        _ => value.GetValueKind() == JsonValueKind.String ? SqlText.Quoted(value.ToString()) : value.ToJsonString(),
    };
}
