using Cluster.Shared;
using Cluster.Silo.Sql.Statements;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>Parses the call that names a stream's source, such as <c>follow('clicks/*.jsonl', columns = {page: 'VARCHAR'})</c>.</summary>
internal static class FollowCall
{
    public static readonly string[] Functions =
        ["follow", "follow_kafka", "follow_pushed", "follow_table", "follow_postgres", "follow_view"];

    public static bool IsNext(StatementReader reader) => Array.Exists(Functions, reader.Next.Is) && reader.Peek(1).Is("(");

    public static SqlSource Parse(StatementReader reader, string folder, bool isCopy = false)
    {
        var function = reader.Name().ToLowerInvariant();
        reader.Expect("(");
        var server = function is "follow_kafka" or "follow_postgres" ? StreamParser.Server(reader) : null;
        var source = function switch
        {
            "follow" => new SqlSource(SqlSourceKind.Json, StreamParser.FullPath(reader, folder)),
            "follow_kafka" => new SqlSource(SqlSourceKind.Kafka, reader.Text()) { Server = server },
            "follow_table" => new SqlSource(SqlSourceKind.Table, reader.NameOrText()),
            "follow_postgres" => new SqlSource(SqlSourceKind.Postgres, reader.Text()) { Server = server },
            "follow_view" => new SqlSource(SqlSourceKind.View, reader.NameOrText()),
            _ => new SqlSource(SqlSourceKind.Pushed, reader.Next.Kind is SqlTokenKind.Literal ? reader.Text() : "events"),
        };
        var given = new HashSet<string>(StringComparer.Ordinal);
        while (!reader.Sees(")") && (reader.Peek(-1).Is("(") || reader.Take(",")))
        {
            var option = reader.Name().ToLowerInvariant();
            if (!reader.Take("=", ">") && !reader.Take(":", "="))
                reader.Expect("=");

            source = given.Add(option) ? With(source, option, reader) : throw reader.Error($"The option {option} is given twice.");
        }

        if (function == "follow" && !given.Contains("format"))
            source = source with { Kind = FormatOf(ExtensionOf(source.Name), reader) };

        if (source.Kind == SqlSourceKind.Postgres && !isCopy && given.Contains("exclude"))
            throw reader.Error("Only MIRROR has the option exclude. A query stores only the columns that it uses.");

        string[] allowed = source.Kind switch
        {
            SqlSourceKind.Postgres => isCopy ? ["types", "exclude", "include"] : ["types"],
            SqlSourceKind.View => [],
            _ when function != "follow" => ["columns"],
            SqlSourceKind.Json => ["columns", "format", "encoding"],
            SqlSourceKind.Csv => ["columns", "format", "encoding", "delim", "header", "quote", "sheet", "decimal_separator", "day_first"],
            _ => ["format", "encoding"],
        };
        if (given.Except(allowed).FirstOrDefault() is { } unknown)
            throw reader.Error($"This source has no option {unknown}. It has {string.Join(", ", allowed.DefaultIfEmpty("none"))}.");

        reader.Expect(")");
        return source;
    }

    private static SqlSource With(SqlSource source, string option, StatementReader reader)
    {
        switch (option)
        {
            case "columns" or "types":
                return source with { Columns = Columns(reader) };
            case "exclude":
                return source with { Excluded = Texts(reader) };
            case "include":
                return source with { Included = Texts(reader) };
            case "format":
                return source with { Kind = FormatOf(reader.Text(), reader) };
            case "encoding":
                return source with { Options = source.Options with { Encoding = reader.Text() } };
            case "header":
                return source with { Options = source.Options with { HasHeader = Flag(reader) } };
            case "sheet":
                return source with { Options = source.Options with { Sheet = reader.Text() } };
            case "quote":
                return source with { Options = source.Options with { Quoting = HasQuote(reader) } };
            case "day_first":
                return source with { Options = source.Options with { DayFirst = Flag(reader) } };
            case "delim":
                return source with { Options = source.Options with { Separator = OneOf(",;|:~^ \t", reader) } };
            case "decimal_separator":
                return source with { Options = source.Options with { DecimalComma = OneOf(".,", reader) == ',' } };
            default:
                // The caller refuses it, once the format is known.
                reader.Until(() => reader.Sees(",") || reader.Sees(")"));
                return source;
        }
    }

    private static SqlField[] Columns(StatementReader reader)
    {
        var columns = new OrderedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        reader.Expect("{");
        do
        {
            var name = reader.NameOrText();
            reader.Expect(":");
            if (!columns.TryAdd(name, reader.Text()))
                throw reader.Error($"The column {name} is given twice.");
        }
        while (reader.Take(",") && !reader.Sees("}"));
        reader.Expect("}");
        return [.. columns.Select(column => new SqlField(column.Key, column.Value))];
    }

    private static string[] Texts(StatementReader reader)
    {
        var texts = new List<string>();
        reader.Expect("[");
        do
            texts.Add(reader.NameOrText());
        while (reader.Take(",") && !reader.Sees("]"));
        reader.Expect("]");
        return [.. texts];
    }

    public static bool Flag(StatementReader reader) =>
        !reader.Take("false") && (reader.Take("true") ? true : throw reader.Expected("true or false"));

    private static bool HasQuote(StatementReader reader) =>
        reader.Text() is var quote and ("" or "\"") ? quote.Length > 0 : throw reader.Error("Give '\"', or '' for files without quoting.");

    private static char OneOf(string letters, StatementReader reader) =>
        reader.Text().Replace("\\t", "\t", StringComparison.Ordinal) is [var only] && letters.Contains(only, StringComparison.Ordinal)
            ? only
            : throw reader.Error($"Give one of {string.Join(' ', letters.Select(letter => letter == '\t' ? "'\\t'" : $"'{letter}'"))}.");

    private static string ExtensionOf(string path) =>
        Path.GetFileName(path).TrimEnd('*').ToUpperInvariant().Split('.').Skip(1).LastOrDefault(end => end is not ("GZ" or "ZST")) ?? "";

    private static SqlSourceKind FormatOf(string name, StatementReader reader) => name.ToUpperInvariant() switch
    {
        "JSON" or "JSONL" or "NDJSON" => SqlSourceKind.Json,
        "CSV" or "TSV" => SqlSourceKind.Csv,
        "TEXT" or "TXT" or "LOG" => SqlSourceKind.Text,
        _ => throw reader.Error(
            "follow reads JSON lines, CSV and text. End the path with .jsonl, .csv or .log, or give format = 'json', 'csv' or 'text'. "
            + "For a table, use follow_table."),
    };
}
