using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Finds names that could mean something else once an expression or a table has moved to another step.</summary>
internal static class ClearNames
{
    private static readonly StringComparer AnyCase = StringComparer.OrdinalIgnoreCase;

    /// <summary>Describes an ambiguous name, phrased to follow "it"; null if there is none.</summary>
    public static string? Obstacle(QueryAnalysis query) => OfTables(query) ?? OfColumns(query);

    /// <summary>Describes an ambiguous table name; null if there is none.</summary>
    public static string? OfTables(QueryAnalysis query)
    {
        var nodes = query.Query.Nodes().ToList();
        var named = nodes.SelectMany(node => node["cte_map"]?.Items("map") ?? []).Select(entry => entry.Text("key")!).ToList();
        var tables = nodes.Where(node => node.Class() is null && node.Type() is "BASE_TABLE" or "TABLE_FUNCTION" or "SUBQUERY").ToList();
        var hidden = tables.Find(table => named.Contains(table.Text("table_name"), AnyCase) && !IsNamedQuery(table));
        if ((Repeated(named) ?? hidden.Text("table_name")) is { } twice)
            return $"has two tables that are called {twice}";

        // A row value includes its generated column names, which change when DuckDB converts the tree back to SQL.
        var aliases = tables.Select(PartitionedTable.AliasOf).Except(query.Inputs, AnyCase).ToHashSet(AnyCase);
        return nodes.Select(node => node.PlainColumn()).FirstOrDefault(name => name is not null && aliases.Contains(name)) is { } row
            ? $"may use a whole row of {row} as a value"
            : null;
    }

    /// <summary>Whether a table refers to a WITH query that is in scope.</summary>
    public static bool IsNamedQuery(JsonObject table) =>
        table.VisibleQueries().Exists(query => AnyCase.Equals(query.Text("key"), table.Text("table_name")));

    /// <summary>The names that the query's files and the query itself give to columns, anywhere.</summary>
    public static IEnumerable<string> Defined(QueryAnalysis query) => query.Inputs.Concat(query.Query.Nodes().SelectMany(node =>
        (PartitionedTable.At(node)?.Files.Columns?.Select(column => column.Name) ?? [])
            .Concat((node["column_name_alias"] ?? node["aliases"])?.AsArray().Select(name => (string)name!) ?? [])
            .Append(node.Text("alias") ?? "")));

    /// <summary>Describes an ambiguous column name; null if there is none.</summary>
    public static string? OfColumns(QueryAnalysis query)
    {
        var root = query.Query;
        var items = root.Items("select_list").ToList();
        var used = root.Nodes().SelectMany(node => (node["column_names"] as JsonArray)?.Select(name => (string)name!) ?? []).ToList();
        if (Repeated(items.Select(item => item.Text("alias") ?? "").Where(alias => used.Contains(alias, AnyCase))) is { } twice)
            return $"uses {twice}, and several columns have that name";

        // ORDER BY takes the column that REPLACE or RENAME makes, and a select list that of the table.
        var changed = items.SelectMany(item => item.Items("replace_list").Select(entry => entry.Text("key"))
            .Concat(item.Items("rename_list").Select(entry => entry.Text("value"))));
        if (root["modifiers"].Nodes().Select(node => node.PlainColumn()).Intersect(changed, AnyCase).FirstOrDefault() is { } sorted)
            return $"sorts by {sorted}, which REPLACE or RENAME has changed";

        // DuckDB ignores case only for ASCII letters: ä and Ä are different names.
        var spellings = Defined(query).Concat(used)
            .Select(name => string.Concat(name.Select(c => char.IsAscii(c) ? char.ToUpperInvariant(c) : c)));
        return Repeated(spellings.Distinct()) is { } similar ? $"has several names like {similar} that differ only in case" : null;
    }

    public static string? Repeated(IEnumerable<string> names) =>
        names.CountBy(name => name, AnyCase).FirstOrDefault(name => name.Value > 1).Key;
}
