using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Finds nondeterminism in a query, which would make silos see different tables for the same files. A function that
/// <see cref="SafeFunctions"/> does not list counts as nondeterministic.
/// </summary>
internal sealed class SameEverywhere(QueryAnalysis query)
{
    /// <summary>Columns that depend on how the files are read.</summary>
    private static readonly HashSet<string> Columns =
        new(StringComparer.OrdinalIgnoreCase) { "filename", "file_row_number", "file_index", "rowid" };

    /// <summary>Functions that are called without parentheses. A column with the same name takes precedence.</summary>
    private static readonly HashSet<string> PlainFunctions = new(StringComparer.OrdinalIgnoreCase)
    {
        "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "current_user", "current_role", "session_user",
        "user", "current_catalog", "current_schema",
    };

    /// <summary>Whether a name without parentheses can be a call.</summary>
    public static bool IsPlainFunction(string name) => PlainFunctions.Contains(name);

    /// <summary>Describes the nondeterminism, phrased to follow "the query"; null if there is none.</summary>
    public string? Obstacle() => query.Query.Nodes().Select(Obstacle).FirstOrDefault(found => found is not null);

    private string? Obstacle(JsonObject node) => node.Class() switch
    {
        "WINDOW" when node.OwnSelect() != query.Query => "has a window function in a subquery",
        "WINDOW" when node.Type() == "WINDOW_AGGREGATE" && node.Text("function_name") is { } name
            && !SafeFunctions.IsSameInAnyOrder(name) => $"calls {name}, whose value may depend on more than its window",
        "COLUMN_REF" when node["column_names"]!.AsArray().Select(name => (string?)name)
            .FirstOrDefault(name => Columns.Contains(name!)) is { } name =>
            $"uses {name}",
        "COLUMN_REF" when node.PlainColumn() is { } name && PlainFunctions.Contains(name)
            && !query.Inputs.Contains(name, StringComparer.OrdinalIgnoreCase) =>
            $"uses {name}",
        "FUNCTION" when node.Parent!.Type() != "TABLE_FUNCTION" => OfFunction(node, node.Text("function_name")!),
        null => OfTable(node),
        _ => null,
    };

    private string? OfTable(JsonObject node) => node.Type() switch
    {
        "TABLE_FUNCTION" => OfTableFunction(node, node["function"].Text("function_name")!),
        "BASE_TABLE" when node[QueryAnalysis.Files] is null && !ClearNames.IsNamedQuery(node) =>
            $"reads {node.Text("table_name")}, which is not a file",
        "JOIN" when node["using_columns"]!.AsArray().FirstOrDefault(name => Columns.Contains((string)name!)) is { } name => $"uses {name}",
        "LIMIT_MODIFIER" when node.Parent!.Parent != query.Query => "has a subquery with LIMIT, which may choose other rows each time",
        _ => null,
    };

    private static string? OfTableFunction(JsonObject table, string name)
    {
        if (!SafeFunctions.Tables.Contains(name))
            return $"reads {name}, which is not a file";

        // An unnamed option is a positional argument of a function such as range.
        var options = QueryTree.Options(table).Select(option => option.Name)
            .Where(option => option.Length > 0 || table[QueryAnalysis.Files] is not null);
        return options.FirstOrDefault(option => !SafeFunctions.Options.Contains(option)) is { } other
            ? $"uses {(other.Length > 0 ? other : "an option without a name")}"
            : null;
    }

    private string? OfFunction(JsonObject call, string name)
    {
        if (!SafeFunctions.IsAggregate(call))
            return SafeFunctions.Scalars.Contains(name) ? null : $"calls {name}, which is not among the functions that silos share";

        // An aggregate of the query itself is computed once.
        return call.OwnSelect() == query.Query ? null
            : !SafeFunctions.IsSameInAnyOrder(name) ? $"calls {name}, which may give something else each time"
            : MayAggregateOuterRows(call) ? $"calls {name} in a subquery, perhaps over the rows of the query around it"
            : null;
    }

    /// <summary>An aggregate that takes only outer columns belongs to the outer query: <c>SELECT (SELECT sum(t.n)) FROM t</c>.</summary>
    public static bool MayAggregateOuterRows(JsonObject call)
    {
        var columns = call.Nodes().Where(node => node.Class() == "COLUMN_REF").ToList();
        var table = call.OwnSelect()?["from_table"] is JsonObject from && from["column_name_alias"] is JsonArray { Count: 0 }
            ? PartitionedTable.At(from)
            : null;

        // DuckDB refuses an outer aggregate in FROM and WHERE.
        return !columns.TrueForAll(IsOwn) && call.Above().Where(node => node.Class() == "SUBQUERY").Any(subquery =>
            subquery.OwnSelect() is not { } outer
            || !subquery.Above().Prepend(subquery).Any(node => node == outer["where_clause"] || node == outer["from_table"]));

        bool IsOwn(JsonObject column)
        {
            var names = column["column_names"]!.AsArray().Select(name => (string)name!).ToArray();
            var namesTable = names.Length == 2 && names[0].Equals(table?.Alias, StringComparison.OrdinalIgnoreCase);
            return (names.Length == 1 || namesTable)
                && table?.Files.Columns?.Any(own => own.Name.Equals(names[^1], StringComparison.OrdinalIgnoreCase)) == true;
        }
    }
}
