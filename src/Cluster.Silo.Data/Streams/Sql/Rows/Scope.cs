using System.Text.Json.Nodes;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>A column that an expression can name.</summary>
/// <param name="Table">Its table's alias; null for a column that USING has merged.</param>
/// <param name="Name">Its name.</param>
/// <param name="Column">Its name in the <see cref="Relation"/>.</param>
/// <param name="NeedsTable">Whether USING has taken its plain name.</param>
internal sealed record ScopeColumn(string? Table, string Name, string Column, bool NeedsTable = false)
{
    public bool Is(string? table, string? name) => (table is null ? !NeedsTable : SqlText.IsSameName(Table, table))
        && (name is null || SqlText.IsSameName(Name, name));
}

/// <summary>Resolves names as DuckDB does. DuckDB has already bound the query, so no name is ambiguous.</summary>
internal sealed record Scope(Relation Rows, IReadOnlyList<ScopeColumn> Columns)
{
    private static readonly string[] TakeLambdas = ["list_apply", "list_filter", "list_reduce", "list_transform"];

    /// <summary>The resolved items of the select list, by their aliases. A column of the same name comes first.</summary>
    public Dictionary<string, JsonObject> Aliases { get; } = new(StringComparer.OrdinalIgnoreCase);

    public static JsonObject Reference(string column) => Tree.Column(column.Trim('"'));

    public ScopeColumn? Find(string? table, string name) => Columns.FirstOrDefault(column => column.Is(table, name));

    public JsonObject Resolve(JsonNode expression) => Resolve(expression.AsObject(), []).Named("");

    /// <summary>Resolves an item of a select list, which may be a star.</summary>
    public IEnumerable<JsonObject> Expand(JsonObject item)
    {
        if (item.Class() != "STAR")
        {
            var value = Resolve(item);
            Aliases[item.Text("alias") ?? ""] = value;
            return [value];
        }

        var table = item.Text("relation_name") is { Length: > 0 } given ? given : null;
        return
            from column in Columns
            where column.Is(table, null) && !item["exclude_list"]!.AsArray().Any(name => SqlText.IsSameName((string?)name, column.Name))
                && !item.Items("qualified_exclude_list").Any(name => column.Is(name.Text("table"), name.Text("column")))
            let replaced = item.Items("replace_list").FirstOrDefault(entry => SqlText.IsSameName(entry.Text("key"), column.Name))
            select replaced is null ? Reference(column.Column) : Resolve(replaced["value"]!);
    }

    private JsonObject Resolve(JsonObject expression, string[] parameters)
    {
        var function = expression.Parent?.Parent.Text("function_name");
        if (expression.Class() == "LAMBDA" && TakeLambdas.Contains(function) && expression.GetElementIndex() == 1)
            parameters = [.. parameters, .. expression["lhs"].Nodes().Select(Tree.PlainColumn).OfType<string>()];

        if (expression.Class() != "COLUMN_REF")
            return Expressions.Rewrite(expression, inner => Resolve(inner, parameters));

        string[] names = [.. expression["column_names"]!.AsArray().Select(name => (string)name!)];
        var resolved = parameters.Contains(names[0], StringComparer.OrdinalIgnoreCase) ? expression
            : names.Length > 1 && Find(names[0], names[1]) is { } qualified ? WithFields(qualified, names[2..])
            : Find(null, names[0]) is { } plain ? WithFields(plain, names[1..])
            : names is [var alias] && Aliases.TryGetValue(alias, out var item) ? item
            : Repeatable.ClockOf(expression) is { } clock ? Tree.Call(clock)
            : throw Refusal.Of($"{string.Join('.', names)} is not a column here", "Name single columns, and move subqueries to FROM.");

        // These functions name a field after its column.
        var namesField = function == "struct_pack" || (function == "struct_insert" && expression.GetElementIndex() > 0);
        return resolved.Named(namesField ? names[^1] : "");

        static JsonObject WithFields(ScopeColumn column, string[] fields)
        {
            var reference = Reference(column.Column);
            Array.ForEach(fields, name => reference["column_names"]!.AsArray().Add((JsonNode)name));
            return reference;
        }
    }
}
