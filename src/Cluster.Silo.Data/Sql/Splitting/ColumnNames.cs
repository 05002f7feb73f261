using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Resolves a query's names as DuckDB does, and compares expressions.</summary>
internal sealed class ColumnNames
{
    private readonly ILookup<string, string> _inputs;

    public ColumnNames(QueryAnalysis query)
    {
        Items = [.. query.Query.Items("select_list")];
        _inputs = query.Inputs.ToLookup(name => name, StringComparer.OrdinalIgnoreCase);

        // After a LEFT JOIN ... USING (id) the column id is not that of the right table.
        SharesColumns = query.Query["from_table"].Nodes()
            .Any(table => table.Type() == "JOIN" && (table.Text("ref_type") == "NATURAL" || table.Items("using_columns").Any()));
    }

    /// <summary>Whether a USING or NATURAL join merges columns of different tables.</summary>
    public bool SharesColumns { get; }

    /// <summary>The select list.</summary>
    public IReadOnlyList<JsonObject> Items { get; }

    /// <summary>Whether a table of the query has a column of this name.</summary>
    public bool IsInput(string name) => _inputs.Contains(name);

    /// <summary>The places in the select list that have this name.</summary>
    public IReadOnlyList<int> Named(string alias) =>
        [.. Enumerable.Range(0, Items.Count).Where(i => string.Equals(Items[i].Text("alias"), alias, StringComparison.OrdinalIgnoreCase))];

    /// <summary>The result position of a selected expression; null if it is not selected or the positions are unknown.</summary>
    public int? PlaceOf(JsonObject expression, int columns)
    {
        if (Items.Count != columns || Items.Any(item => item.Class() == "STAR"))
            return null;

        var key = Key(expression);
        var place = Items.Select(Key).ToList().IndexOf(key);
        return place < 0 ? null : place;
    }

    /// <summary>Returns a string that is equal for equivalent expressions.</summary>
    public string Key(JsonObject expression)
    {
        var copy = expression.DeepClone().AsObject();
        foreach (var node in copy.Nodes().ToList())
        {
            node.Remove("query_location");
            if (node.Class() == "COLUMN_REF")
            {
                var names = node["column_names"]!.AsArray().Select(name => (string)name!).ToArray();
                if (names is [var table, var column] && IsRedundant(table, column))
                    names = [column];
                node["column_names"] = string.Join('\n', names).ToUpperInvariant();
            }
        }

        copy.Remove("alias");
        return QueryTree.ToText(copy);
    }

    /// <summary>Whether a column means the same without the name of its table.</summary>
    private bool IsRedundant(string table, string column) => !SharesColumns && !IsInput(table) && _inputs[column].Count() == 1;
}
