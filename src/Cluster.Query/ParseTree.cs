using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Edits DuckDB parse trees, and converts them back to SQL.</summary>
internal static class ParseTree
{
    /// <param name="database">Any connection.</param>
    /// <param name="statements">The output of <c>json_serialize_sql</c>.</param>
    public static string ToText(DuckDBConnection database, string statements)
    {
        using var command = database.CreateCommand();
        command.CommandText = "SELECT json_deserialize_sql($tree::JSON)";
        command.Parameters.Add(new DuckDBParameter("tree", statements));
        return (string)command.ExecuteScalar()!;
    }

    /// <summary>Edits a query, and those in its calls of <c>query</c>. A text stays as it is unless the edit returns true.</summary>
    public static string Edit(DuckDBConnection database, string text, Func<JsonNode, bool> edit)
    {
        var (tree, isEdited) = (TableUses.Parse(database, text), false);
        var calls = TableUses.Nodes(tree)
            .Where(node => SqlText.IsSameName(TableUses.Text(node["function"], "function_name"), AllowedFunctions.Query));
        foreach (var argument in calls.Select(call => call["function"]!["children"]![0]!["value"]!).ToList())
        {
            var inner = (string)argument["value"]!;
            var edited = Edit(database, inner, edit);
            argument["value"] = edited;
            isEdited |= edited != inner;
        }

        return edit(tree) || isEdited ? TableUses.ToText(database, text, tree) : text;
    }

    /// <summary>Parses an expression, and puts copies of nodes in place of <c>$1</c> or the table <c>"1"</c>, and so on.</summary>
    public static JsonNode Fill(DuckDBConnection database, string expression, params JsonNode[] parts)
    {
        var filled = TableUses.Parse(database, $"SELECT {expression}")["statements"]![0]!["node"]!["select_list"]![0]!;
        foreach (var node in TableUses.Nodes(filled).ToList())
        {
            if ((TableUses.Text(node, "identifier") ?? TableUses.Text(node, "table_name")) is { } number)
                node.ReplaceWith(parts[int.Parse(number, CultureInfo.InvariantCulture) - 1].DeepClone());
        }

        filled.Parent!.AsArray().Clear();
        return filled;
    }
}
