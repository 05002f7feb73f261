using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>Finds the tables and paths that a query names, and their places in its text.</summary>
internal sealed partial class NameFinder(string text, TableUses uses, IReadOnlyList<DuckDBParameter> parameters)
{
    private const string Space = @"(?>(\s|--[^\n]*|/\*.*?\*/)*)";
    private const string Literal = @"(?>e'([^'\\]|''|\\.)*'|'([^']|'')*'|(?<tag>\$\w*\$).*?\k<tag>|\$\w+)";
    private const RegexOptions Sql = RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.ExplicitCapture;

    private readonly byte[] _bytes = Encoding.UTF8.GetBytes(text);

    /// <exception cref="QueryException">An AT clause is not supported.</exception>
    public QueryNames Find(CheckedQuery query)
    {
        var (names, opaque) = (new List<QueryName>(), (string?)null);
        List<string> lists = uses.ShowsTables ? ["This form of SHOW TABLES"] : [];
        foreach (var source in uses.Sources.Where(source => !IsDefinedByWith(source)))
        {
            if (Text(source["function"], "function_name") is not { } function)
            {
                names.Add(Table(source));
            }
            else if (FileReader().IsMatch(function))
            {
                var call = Call(source, function);
                names.AddRange(call is null ? [] : [call]);
                opaque ??= call?.Place is null ? $"{function} with a computed path" : null;
            }
            else if (TableReader().IsMatch(function))
            {
                opaque = function;
                lists.AddRange((Paths(source) ?? []).SelectMany(argument => TableList().Matches(argument)).Select(list => list.Value));
            }
            else if (IsTableList(function))
            {
                lists.Add($"{function}()");
            }
        }

        lists.AddRange(names.SelectMany(name => name.Paths).Where(IsTableList));
        var inner = query.Tables.Except(query.Defined, StringComparer.OrdinalIgnoreCase).Where(_ => opaque is not null);
        names.AddRange(inner.Select(name => new QueryName(null, [name]) { Table = IsPlain(name) ? name : null }));
        return new QueryNames(names, query.Defined, opaque) { TableLists = lists };
    }

    /// <summary>The paths that DuckDB opens itself, given the tables that <see cref="QueryTables"/> reads in its place.</summary>
    public IEnumerable<string> PathsLeftToDuckDb(QueryTables tables) => uses.Sources.SelectMany(source =>
    {
        if (Text(source["function"], "function_name") is { } function)
            return tables.Groups.ContainsKey($"{function}@{source["query_location"]}") ? [] : Paths(source) ?? [];

        return Text(source, "table_name") is { } name && !tables.Groups.ContainsKey(name) ? [name] : [];
    });

    /// <summary>The paths of the calls whose files DuckDB lists by itself.</summary>
    public IEnumerable<string> UnlistedPaths() => uses.Sources
        .Where(call => Text(call["function"], "function_name") is { } function && FileReader().IsMatch(function) && IsLeftToDuckDb(call))
        .SelectMany(call => Paths(call) ?? []);

    /// <summary>The links of files in stores that a table or a call names.</summary>
    public List<string> LinksOf(JsonObject source) =>
        (source["function"] is null ? new List<string> { NameOf(source)! }
            : FileReader().IsMatch(NameOf(source)!) ? Paths(source) ?? [] : []).FindAll(QueryInputs.IsLink);

    /// <summary>The paths of the calls that read Parquet files without <see cref="FolderTables"/> having listed them.</summary>
    public IEnumerable<string> UnlistedParquetPaths() =>
        from call in uses.Sources
        where FolderTables.PlainReader(Text(call["function"], "function_name") ?? "") == "read_parquet"
        let paths = Paths(call) ?? []
        where IsLeftToDuckDb(call) || paths.Exists(Directory.Exists)
        from path in paths
        select path;

    private static bool IsTableList(string name) => TableList().Match(name) is { Success: true } list && list.Length == name.Length;

    private static bool IsPlain(string name) => name.All(letter => char.IsLetterOrDigit(letter) || letter == '_');

    /// <summary>A query in WITH sees those before it, and sees itself only in its recursive half.</summary>
    private static bool IsDefinedByWith(JsonObject table)
    {
        if (Text(table, "table_name") is not { } name || Text(table, "schema_name") != "")
            return false;

        var path = new HashSet<JsonNode?> { table };
        for (var node = table.Parent; node is not null; node = node.Parent)
        {
            path.Add(node);
            if (node is JsonObject query && query["cte_map"]?["map"] is JsonArray defined
                && (defined.TakeWhile(entry => !path.Contains(entry)).Any(entry => SqlText.IsSameName(Text(entry, "key"), name))
                    || (SqlText.IsSameName(Text(query, "cte_name"), name) && path.Contains(query["right"]))))
            {
                return true;
            }
        }

        return false;
    }

    public static bool IsDescribed(JsonNode? node)
    {
        while (node is not null && Text(node as JsonObject, "show_type") != "DESCRIBE")
            node = node.Parent;

        return node is not null;
    }

    private static string Absolute(string path) => path.StartsWith('~') || path.StartsWith("file:", StringComparison.Ordinal)
        || path.Contains("://", StringComparison.Ordinal) ? path : Path.Combine(Environment.CurrentDirectory, path);

    private static TextRange? RangeOf(Group found) => found.Success ? new TextRange(found.Index, found.Length) : null;

    private QueryName Table(JsonObject table)
    {
        string[] parts = [Text(table, "catalog_name")!, Text(table, "schema_name")!, Text(table, "table_name")!];
        var name = string.Join('.', parts.Where(part => part.Length > 0));
        var path = FolderTables.IsGlob(name) || Path.Exists(name) ? Absolute(name) : name;
        var start = Start(table);

        // Tables become temporary views. Unreported, temp.sales would have only the files that other uses of sales need.
        var schema = $"{parts[0]}.{parts[1]}".ToUpperInvariant();
        var isInCatalog = schema is "." or ".MAIN" or ".PUBLIC" or ".STALE" or ".TEMP" or "TEMP.MAIN";
        return new QueryName(start is null ? null : RangeOf(Token().Match(text, start.Value)), [path])
        {
            Table = isInCatalog && IsPlain(parts[2]) ? parts[2] : null,
            IsRelative = path != name,
            IsQualified = name != parts[2],
            AllowsStale = schema == ".STALE",
            HasAlias = Text(table, "alias") != "",
            Keyword = RangeOf(KeywordBefore().Match(text, start ?? 0).Groups["word"]),
            IsDescribed = IsDescribed(table),
            At = table["at_clause"] is { } at ? Version(at, start ?? 0) : null,
            Filter = IsPlain(parts[2]) ? TableFilter.Of(table, Value) : null,
        };
    }

    private VersionClause Version(JsonNode at, int start)
    {
        if (Text(at, "unit") == "TIMESTAMP" && AtTime().Match(text, start) is { Success: true } head)
        {
            var (first, depth) = (head.Index + head.Length, 1);
            var length = SqlToken.Read(text[first..])
                .FirstOrDefault(token => (depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0) == 0).Start;
            return new VersionClause(new(head.Index, head.Length + length + 1), null, text.Substring(first, length).Trim());
        }

        var version = Convert.ToString(Value(at["expr"]!), CultureInfo.InvariantCulture);
        return Text(at, "unit") == "VERSION" && long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && RangeOf(AtVersion().Match(text, start)) is { } place
            ? new VersionClause(place, number)
            : throw new QueryException(
                "AT takes only an integer from 0, a time or a parameter: AT (VERSION => 3), or AT (TIMESTAMP => '2026-01-31 12:00:00').");
    }

    private QueryName? Call(JsonObject call, string function) => Paths(call) is { } paths && Start(call) is { } start
        ? new QueryName(RangeOf(FirstArgument().Match(text, start).Groups["paths"]), [.. paths.Select(Absolute)])
        {
            Function = function,
            IsRelative = paths.Exists(path => Absolute(path) != path),
            IsLeftToDuckDb = IsLeftToDuckDb(call),
        }
        : null;

    private bool IsLeftToDuckDb(JsonObject call) => !uses.Tables.Any(table => (ulong)table.Place == (ulong)call["query_location"]!);

    /// <summary>The strings in a call's first argument; null if it has anything else.</summary>
    private List<string>? Paths(JsonObject call)
    {
        var argument = call["function"]!["children"]!.AsArray().FirstOrDefault();
        var value = argument is null ? null : Value(argument);
        var items = (value as IEnumerable<object?> ?? [value]).ToList();
        return items.TrueForAll(item => item is string) ? [.. items.Cast<string>()] : null;
    }

    /// <summary>The value of a parameter, a string, an exact number or a list of these; null for any other expression.</summary>
    private object? Value(JsonNode node) => Text(node, "class") switch
    {
        "PARAMETER" => parameters
            .First(parameter => parameter.ParameterName.Equals(Text(node, "identifier"), StringComparison.OrdinalIgnoreCase)).Value,
        "CONSTANT" when node["value"]!["value"] is JsonValue value => Text(node["value"]!["type"], "id") switch
        {
            "VARCHAR" => (string?)value,
            "INTEGER" or "BIGINT" => (long)value,
            "DECIMAL" => (long)value * new decimal(1, 0, 0, false, (byte)node["value"]!["type"]!["type_info"]!["scale"]!),
            _ => null,
        },
        "FUNCTION" when Text(node, "function_name") == "list_value" => node["children"]!.AsArray().Select(item => Value(item!)).ToList(),
        _ => null,
    };

    private int? Start(JsonObject source) =>
        source["query_location"]!.AsValue().TryGetValue<int>(out var place) ? Encoding.UTF8.GetCharCount(_bytes, 0, place) : null;

    [GeneratedRegex("^(read_|parquet_|sniff_csv$|glob$)", Sql)]
    private static partial Regex FileReader();

    [GeneratedRegex("^(query|histogram)", Sql)]
    private static partial Regex TableReader();

    [GeneratedRegex(
        @"\b((\w+\.){0,2}((information_schema\.|duckdb_)(tables|views|columns)|pg_(tables|views|class|attribute)|sqlite_(master|schema))"
        + @"|SHOW\s+(ALL|TABLES))\b",
        Sql)]
    private static partial Regex TableList();

    [GeneratedRegex(@"(?<!--[^\n]*)\b((DESCRIBE|DESC|SHOW|SUMMARIZE)(?<word>\s+)|(?<word>TABLE\s+))\G", Sql | RegexOptions.RightToLeft)]
    private static partial Regex KeywordBefore();

    [GeneratedRegex(@"\bAT\s*\(\s*VERSION\s*=>\s*(\d+|'\d+'|\$\w+)\s*\)", Sql)]
    private static partial Regex AtVersion();

    [GeneratedRegex(@"\bAT\s*\(\s*TIMESTAMP\s*=>", Sql)]
    private static partial Regex AtTime();

    [GeneratedRegex($@"\G[\w"".]+{Space}\({Space}(?<paths>{Literal}|\[({Space}{Literal}{Space},?)*{Space}\]){Space}[,)]", Sql)]
    private static partial Regex FirstArgument();
}
