using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Finds a query's file references and the columns that it uses, and edits its text to read views instead.</summary>
internal sealed partial class TableUses
{
    public const string FileName = "filename";

    private static readonly string[] ExceptionLists = ["exclude_list", "qualified_exclude_list", "replace_list"];

    /// <summary>An entry lives as long as <see cref="Statement"/> caches the query.</summary>
    private static readonly ConditionalWeakTable<CheckedQuery, TableUses> Known = [];

    private readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _lastNames = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<TableUse> _tables = [];
    private readonly List<(string Function, bool IsReplaceable)> _textCalls = [];
    private readonly List<JsonObject> _computedNames = [];
    private bool _usesPositions;

    /// <summary>The tables by name, and the calls of readers that follow the file rules.</summary>
    public IReadOnlyList<TableUse> Tables => _tables;

    /// <summary>The nodes of all tables by name and all table functions.</summary>
    public IReadOnlyList<JsonObject> Sources { get; private set; } = [];

    public UsedColumns Columns { get; private set; } = null!;

    public bool HasStar { get; private set; }

    /// <summary>Whether a star stands for only some columns.</summary>
    public bool HasPartialStar { get; private set; }

    /// <summary>Whether the query casts something other than a constant or a parameter to text or to a decimal.</summary>
    public bool HasCast { get; private set; }

    public bool ShowsTables { get; private set; }

    public static TableUses Of(DuckDBConnection database, CheckedQuery query, string text) =>
        Known.GetValue(query, _ => Of(query.Tree is { } tree ? Read(tree) : Parse(database, text)));

    public static TableUses Of(DuckDBConnection database, string text) => Of(Parse(database, text));

    private static TableUses Of(JsonNode tree)
    {
        var uses = new TableUses();
        var nodes = Nodes(tree).ToList();
        nodes.ForEach(uses.SeeColumns);
        nodes.ForEach(uses.SeeTable);
        uses.Sources = nodes.FindAll(node => Text(node, "type") is "BASE_TABLE" or "TABLE_FUNCTION");
        uses.ShowsTables = nodes.Exists(node => (Text(node, "show_type"), Text(node, "table_name"))
            is ("SHOW_FROM", _) or ("SHOW_UNQUALIFIED", "\"tables\"" or "__show_tables_expanded"));
        uses.Columns = new UsedColumns(uses, nodes[0]["statements"]![0]!["node"]!);
        return uses;
    }

    /// <summary>Refuses a call of a reader that cannot be replaced by one that follows the file rules.</summary>
    /// <exception cref="QueryException">The query has such a call.</exception>
    public void RefuseCallsWithoutRules(DuckDBConnection database, List<DuckDBParameter> parameters, bool isNested = false)
    {
        if (_textCalls.Find(call => isNested || !call.IsReplaceable).Function is { } function)
        {
            throw new QueryException($"{function} cannot check its files inside query('...'), with ORDINALITY, or as part of a longer "
                + $"name. Call it by itself first: WITH t AS (FROM {function}(...)).");
        }

        foreach (var call in _computedNames)
        {
            var value = ReadOptions.Evaluate(database, call, [call["function"]!["children"]![0]!], parameters)[0];
            var names = value is JsonArray items ? items.Select(item => $"{item}") : [$"{value}"];
            if (names.FirstOrDefault(name => FolderTables.FunctionFor(name) is not (null or "read_parquet")) is { } file)
                throw new QueryException($"{NameOf(call)} cannot check {file}, whose name is computed. Use read_csv or read_json.");
        }

        foreach (var call in Sources.Where(source => SqlText.IsSameName(Text(source["function"], "function_name"), AllowedFunctions.Query)))
        {
            var inner = Of(database, Text(call["function"]!["children"]![0]!["value"], "value")!);
            inner.RefuseCallsWithoutRules(database, parameters, isNested: true);
        }
    }

    /// <summary>Whether any expression in the query uses this column or table name.</summary>
    public bool Names(string name) => _names.Contains(name);

    /// <summary>Whether any expression uses this column or field itself, and not a field of it.</summary>
    public bool UsesWhole(string name) => _lastNames.Contains(name);

    public bool MayRead(string column) => HasStar || _usesPositions || Names(column);

    /// <summary>
    /// Replaces the names at some places. Edits keep the rest of the text, so that errors show it as it was written.
    /// </summary>
    public static string Replace(string text, IEnumerable<(int Place, Func<string, string> Edit)> edits)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        foreach (var (place, edit) in edits.OrderByDescending(edit => edit.Place))
        {
            var start = Encoding.UTF8.GetCharCount(bytes, 0, place);
            var name = Token().Match(text, start).Value;
            text = string.Concat(text.AsSpan(0, start), edit(name), text.AsSpan(start + name.Length));
        }

        return text;
    }

    /// <summary>Returns the source text of a table name or a table function call.</summary>
    public static string Written(string text, JsonObject source)
    {
        var rest = PlaceOf(source) is { } place ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text).AsSpan(place)) : "";
        var depth = 0;
        foreach (var token in source["function"] is null ? [] : SqlToken.Read(rest))
        {
            depth += token.Is("(") ? 1 : 0;
            if (token.Is(")") && --depth == 0)
                return rest[..token.End];
        }

        return Token().Match(rest).Value;
    }

    /// <summary>The edit that gives the call of a table function one more option.</summary>
    public static (int Place, Func<string, string> Edit) AddOption(string text, JsonObject call, string option) =>
        (PlaceOf(call)!.Value + Encoding.UTF8.GetByteCount(Written(text, call)) - 1, _ => $", {option}");

    /// <summary>The name of a table or of a table function.</summary>
    public static string? NameOf(JsonNode table) => Text(table, "table_name") ?? Text(table["function"], "function_name");

    public static int? PlaceOf(JsonObject node) =>
        node["query_location"] is JsonValue location && location.TryGetValue<int>(out var place) ? place : null;

    /// <summary>
    /// DuckDB leaves <c>filename</c> out of <c>*</c>. A view has no hidden columns, so its query must exclude the column.
    /// </summary>
    /// <param name="database">Any connection.</param>
    /// <param name="text">The query.</param>
    /// <param name="hiddenIn">Returns the columns of a view, macro or subquery that stand for hidden ones.</param>
    public static string HideColumns(DuckDBConnection database, string text, Func<JsonNode, IEnumerable<string>> hiddenIn)
    {
        var tree = Parse(database, text);
        var stars = (
            from query in Nodes(tree)
            where Text(query, "type") == "SELECT_NODE"
            from table in Joined(query["from_table"]!)
            from column in hiddenIn(table)
            let alias = Text(table, "alias") is { Length: > 0 } given ? given : NameOf(table)
            from star in query.Where(part => part.Key is not ("from_table" or "cte_map")).SelectMany(part => Nodes(part.Value, "subquery"))
            where Text(star, "class") == "STAR" && star["expr"] is null && !IsOrderByAll(star)
            where Text(star, "relation_name") is var of && (of == "" || alias.Equals(of, StringComparison.OrdinalIgnoreCase))
            select (star, alias, table, column)).ToList();
        if (stars.Count == 0)
            return text;

        foreach (var (star, alias, table, column) in stars)
        {
            // DuckDB does not name a macro's rows after the macro.
            table["alias"] = alias;
            star["qualified_exclude_list"]!.AsArray().Add(
                new JsonObject { ["catalog"] = "", ["schema"] = "", ["table"] = alias, ["column"] = column });
        }

        return ToText(database, text, tree);
    }

    /// <summary>Converts the edited tree of a text back to SQL.</summary>
    public static string ToText(DuckDBConnection database, string text, JsonNode tree)
    {
        // DuckDB would write 0.5e0 back as a decimal.
        foreach (var number in Nodes(tree).Where(node => Text(node, "class") == "CONSTANT").ToList())
        {
            if (number["value"]!["type"] is var type && Text(type, "id") == "DOUBLE")
            {
                number["child"] = number.DeepClone();
                (number["class"], number["type"], number["try_cast"]) = ("CAST", "OPERATOR_CAST", false);
                number["cast_type"] = type!.DeepClone();
            }
        }

        return Explain().Match(text).Value + ParseTree.ToText(database, QueryTree.ToText(tree));
    }

    /// <summary>The tree with the aliases that DuckDB derives from the names of files.</summary>
    public string WithAliases(string statements)
    {
        var aliases = _tables.Where(table => table.Alias is not null).ToDictionary(table => (ulong)table.Place, table => table.Alias);
        if (aliases.Count == 0)
            return statements;

        var tree = Read(statements);
        foreach (var table in Nodes(tree).Where(node => Text(node, "type") == "BASE_TABLE").ToList())
            table["alias"] = aliases.GetValueOrDefault((ulong)table["query_location"]!) ?? Text(table, "alias");

        return QueryTree.ToText(tree);
    }

    /// <summary>This star means the select list. With an exclusion, it would mean the columns of the tables.</summary>
    private static bool IsOrderByAll(JsonObject star) =>
        star.Parent?.Parent is JsonArray { Count: 1, Parent: { } modifier } && Text(modifier, "type") == "ORDER_MODIFIER"
        && ExceptionLists.All(list => star[list] is JsonArray { Count: 0 });

    public static JsonNode Parse(DuckDBConnection database, string text)
    {
        using var command = database.CreateCommand();
        command.CommandText = "SELECT json_serialize_sql($text::VARCHAR)::VARCHAR";
        command.Parameters.Add(new DuckDBParameter("text", Explain().Replace(text, found => new string(' ', found.Length))));

        // DuckDB serializes a literal such as 1e400 as invalid JSON.
        return Read(((string)command.ExecuteScalar()!)
            .Replace("\"value\":Infinity", "\"value\":1e999", StringComparison.Ordinal)
            .Replace("\"value\":-Infinity", "\"value\":-1e999", StringComparison.Ordinal));
    }

    private static JsonNode Read(string tree) =>
        JsonNode.Parse(tree, documentOptions: new JsonDocumentOptions { MaxDepth = QueryTree.MaxDepth })!;

    public static IEnumerable<JsonObject> Nodes(JsonNode? root, string except = "")
    {
        var open = new Stack<JsonNode?>([root]);
        while (open.TryPop(out var node))
        {
            if (node is JsonObject found)
                yield return found;

            var values = (node as JsonObject)?.Where(part => part.Key != except).Select(part => part.Value);
            foreach (var child in values ?? node as JsonArray ?? [])
                open.Push(child);
        }
    }

    private static IEnumerable<JsonNode> Joined(JsonNode table) =>
        Text(table, "type") != "JOIN" ? [table]
        : Text(table, "join_type") is "SEMI" or "ANTI" ? Joined(table["left"]!)
        : Joined(table["left"]!).Concat(Joined(table["right"]!));

    public static string? Text(JsonNode? node, string property) =>
        node?[property] is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    public static bool IsEncoding(string option) => option.Equals("encoding", StringComparison.OrdinalIgnoreCase);

    private void SeeColumns(JsonObject node)
    {
        HasStar |= Text(node, "class") == "STAR";
        HasPartialStar |= Text(node, "class") == "STAR"
            && (node["expr"] is not null || ExceptionLists.Any(list => node[list] is JsonArray { Count: > 0 }));
        _lastNames.Add(node["column_names"] is JsonArray and [.., { } last] ? (string)last! : "");
        HasCast |= Text(node["cast_type"], "id") is "VARCHAR" or "DECIMAL"
            && Text(node["child"], "class") is not ("CONSTANT" or "PARAMETER");
        _usesPositions |= Text(node, "class") == "POSITIONAL_REFERENCE" || node["column_name_alias"] is JsonArray { Count: > 0 };
        _names.UnionWith(((node["column_names"] ?? node["using_columns"]) as JsonArray ?? []).Select(name => (string)name!));
        _names.Add(Text(node, "relation_name") ?? "");
    }

    private void SeeTable(JsonObject node)
    {
        if (PlaceOf(node) is not { } place)
            return;

        if (Text(node, "type") == "BASE_TABLE")
        {
            // FROM sales.csv, without quotes, is parsed as a schema and a table.
            string?[] parts = [Text(node, "catalog_name"), Text(node, "schema_name"), Text(node, "table_name")];
            var name = string.Join('.', parts.Where(part => part is { Length: > 0 }));
            var stem = Path.GetFileName(name).Split('.')[0];
            var isFile = Path.HasExtension(name) && !FolderTables.IsGlob(name);
            var isDerived = Text(node, "alias") == "" && isFile && stem.Length > 0;
            _tables.Add(new TableUse(place, name) { Alias = isDerived && Names(stem) ? stem : null, IsQualified = name != parts[2] });
        }
        else if (Text(node, "type") == "TABLE_FUNCTION" && node["function"]?["children"] is JsonArray and [{ } argument, ..])
        {
            var items = Text(argument, "function_name") == "list_value" ? argument["children"]!.AsArray().ToList() : [argument];
            SeeCall(node, place, NameOf(node)!, items);
        }
    }

    private void SeeCall(JsonObject node, int place, string function, List<JsonNode?> items)
    {
        if (function.ToUpperInvariant() is "QUERY_TABLE" or "HISTOGRAM" or "HISTOGRAM_VALUES")
        {
            _tables.AddRange(
                from item in items
                let name = Text(item["value"], "value")
                where name is not null
                select new TableUse(PlaceOf(item.AsObject())!.Value, name) { IsQualified = true, IsArgument = true });
            if (items.Exists(item => Text(item, "class") is not ("CONSTANT" or "COLUMN_REF")))
                _computedNames.Add(node);
        }

        if (FolderTables.PlainReader(function) is not { } reader)
            return;

        var names = QueryTree.Options(node).Select(option => option.Name).ToList();
        var needsNoRules = reader == "read_parquet" ? names.Count > 0 : ReadOptions.DeclareAll(names) && !names.Exists(IsEncoding);
        if (needsNoRules || names.Contains(""))
            return;

        var isInLongerName = Text(node["function"], "schema") != "" || Names(function);
        var isReplaceable = Text(node, "with_ordinality") != "WITH_ORDINALITY" && !isInLongerName;
        if (isReplaceable)
            _tables.Add(new TableUse(place, function) { Paths = [.. items.Select(ValueOf)], Call = node });

        if (reader != "read_parquet" && !ReadOptions.DeclareAll(names))
            _textCalls.Add((function, isReplaceable));

        static (string?, string?) ValueOf(JsonNode? item) => (Text(item!["value"], "value"), Text(item, "identifier"));
    }

    [GeneratedRegex(@"^\s*EXPLAIN\s+(ANALYZE\s+)?", RegexOptions.IgnoreCase)]
    private static partial Regex Explain();

    /// <summary>A name with its qualifiers, or a string in any of its forms.</summary>
    [GeneratedRegex("""\G([eE]'([^'\\]|''|\\.)*'|'([^']|'')*'|(\$\w*\$).*?\4|(("([^"]|"")*"|\w+)\.?)+)""", RegexOptions.Singleline)]
    public static partial Regex Token();
}

/// <summary>A table in a query's text.</summary>
/// <param name="Place">The start offset, in UTF-8 bytes.</param>
/// <param name="Name">Its name, or that of its function.</param>
internal sealed record TableUse(int Place, string Name)
{
    /// <summary>The alias that DuckDB derives from the name of a file, if the query uses it.</summary>
    public string? Alias { get; init; }

    /// <summary>Whether the name was parsed as several parts.</summary>
    public bool IsQualified { get; init; }

    /// <summary>Whether the name is a string that a function such as <c>query_table</c> parses.</summary>
    public bool IsArgument { get; init; }

    /// <summary>The paths given to a function, each a constant, a parameter or neither; null for a table by name.</summary>
    public IReadOnlyList<(string? Constant, string? Parameter)>? Paths { get; init; }

    /// <summary>The node of a function's call; null for a table by name.</summary>
    public JsonObject? Call { get; init; }
}
