using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Resolves a query's columns to its joined tables.</summary>
internal sealed class JoinedColumns
{
    private readonly QueryAnalysis _query;
    private readonly bool _areAllKnown;
    private readonly IReadOnlyList<JsonObject> _conditions;
    private readonly bool _usesAll;

    public JoinedColumns(QueryAnalysis query)
    {
        var root = query.Query;
        var leaves = Leaves(root["from_table"]!.AsObject()).ToList();
        _query = query;
        Tables =
        [
            .. leaves.Select(PartitionedTable.At).OfType<PartitionedTable>()
                .Where(table => table.Files.Columns is not null && !table.Node.Items("column_name_alias").Any()),
        ];
        _areAllKnown = Tables.Count == leaves.Count;
        _conditions = [.. Tree.Split(root["where_clause"])];
        _usesAll = root["select_list"].NodesOutsideSubqueries().Any(node => node.Class() == "STAR")
            || root.Nodes().Any(node => node.Text("ref_type") == "NATURAL");
    }

    /// <summary>The tables of the outermost FROM that are files and whose columns are known.</summary>
    public IReadOnlyList<PartitionedTable> Tables { get; }

    /// <summary>Returns the equi-join key pairs between two tables.</summary>
    public IEnumerable<(ResultColumn First, ResultColumn Second)> Keys(JsonObject join, PartitionedTable first, PartitionedTable second)
    {
        if (join.Text("ref_type") is not ("REGULAR" or "CROSS"))
            yield break;

        // A column that USING names may come from several tables, unless there are only two.
        if (join["left"]!.Type() != "JOIN" && join["right"]!.Type() != "JOIN")
        {
            foreach (var name in (join["using_columns"] as JsonArray)?.Select(name => (string)name!) ?? [])
            {
                if (Named(first, name) is { } one && Named(second, name) is { } other)
                    yield return (one, other);
            }
        }

        // Rows that an outer join adds need not satisfy the WHERE conditions on both tables.
        foreach (var equal in Tree.Split(join["condition"]).Concat(join.Text("join_type") == "INNER" ? _conditions : [])
            .Where(condition => condition.Type() == "COMPARE_EQUAL"))
        {
            var (left, right) = (equal["left"]!.AsObject(), equal["right"]!.AsObject());
            if (Of(first, left) is { } one && Of(second, right) is { } other)
                yield return (one, other);
            else if (Of(first, right) is { } switched && Of(second, left) is { } with)
                yield return (switched, with);
        }
    }

    /// <summary>Builds the join side for a table that is partitioned by a column.</summary>
    /// <param name="table">The table.</param>
    /// <param name="key">The column.</param>
    /// <param name="type">The type in which it is compared.</param>
    /// <param name="counts">Whether rows that fail WHERE can be dropped before the join.</param>
    public JoinSide Side(PartitionedTable table, ResultColumn key, string type, bool counts)
    {
        var own = counts ? _conditions.Where(condition => IsOnly(table, condition)).ToList() : [];
        var used = _query.Query.Nodes().Except(own.SelectMany(Tree.Nodes))
            .Where(node => !IsQualifiedByOther(table, node))
            .SelectMany(node => node["column_names"] as JsonArray ?? node["using_columns"] as JsonArray ?? [])
            .Select(name => (string)name!).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var columns = table.Files.Columns!.Select(column => column.Name)
            .Where(name => _usesAll || used.Contains(name) || name == key.Name).ToList();
        var value = Tree.Column(key.Name);
        return new JoinSide(table, columns, key.Type == type ? value : Tree.Cast(value, type), [.. own, .. JoinFilters(table)])
        {
            Settled = own.FindAll(condition => condition.Nodes().Any(node => Of(table, node) is { } read && !columns.Contains(read.Name))),
        };
    }

    /// <summary>Whether all tables are files, and WHERE does no more than join them and filter these sides.</summary>
    public bool FiltersOnly(IEnumerable<JoinSide> sides) => _areAllKnown && _conditions.Except(sides.SelectMany(side => side.Conditions))
        .All(condition => condition["left"]?.Class() == "COLUMN_REF" && condition["right"]?.Class() == "COLUMN_REF");

    /// <summary>The ON conditions that use only this table, if the join drops the table's unmatched rows.</summary>
    private IEnumerable<JsonObject> JoinFilters(PartitionedTable table)
    {
        var join = table.Node.Parent!.AsObject();
        var dropsUnmatched = (join.Text("join_type"), join["left"] == table.Node) is ("INNER" or "SEMI", _) or ("LEFT" or "ANTI", false)
            or ("RIGHT", true);
        return dropsUnmatched && _areAllKnown && join.Text("ref_type") == "REGULAR"
            ? Tree.Split(join["condition"]).Where(condition => IsOnly(table, condition))
            : [];
    }

    private bool IsQualifiedByOther(PartitionedTable table, JsonObject node) =>
        node["column_names"] is JsonArray { Count: 2 } && Of(table, node) is null && Tables.Any(other => Of(other, node) is not null);

    private static IEnumerable<JsonObject> Leaves(JsonObject table) =>
        table.Type() == "JOIN" ? Leaves(table["left"]!.AsObject()).Concat(Leaves(table["right"]!.AsObject())) : [table];

    private static ResultColumn? Named(PartitionedTable table, string name) =>
        table.Files.Columns!.FirstOrDefault(column => string.Equals(column.Name, name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a condition reads this table and nothing else.</summary>
    private bool IsOnly(PartitionedTable table, JsonObject condition)
    {
        var nodes = condition.Nodes().ToList();
        return !nodes.Exists(node => node.Class() is "SUBQUERY" or "LAMBDA" or "STAR") && nodes.Exists(node => node.Class() == "COLUMN_REF")
            && nodes.TrueForAll(node => node.Class() != "COLUMN_REF" || Of(table, node) is not null);
    }

    /// <summary>The table column that an expression refers to; null if it is not a column or is ambiguous.</summary>
    private ResultColumn? Of(PartitionedTable table, JsonObject expression)
    {
        if (expression.Class() != "COLUMN_REF")
            return null;

        switch (expression["column_names"]!.AsArray().Select(name => (string)name!).ToArray())
        {
            case [var alias, var name] when string.Equals(alias, table.Alias, StringComparison.OrdinalIgnoreCase)
                && !Tables.Any(other => Named(other, alias) is not null):
                return Named(table, name);
            case [var name]:
                // The right side of a SEMI JOIN has columns that the query does not see.
                var seen = _query.Inputs.Count(input => string.Equals(input, name, StringComparison.OrdinalIgnoreCase));
                var isUnambiguous = seen == 1 || (seen == 0 && _areAllKnown);
                return isUnambiguous && Tables.Count(other => Named(other, name) is not null) == 1 ? Named(table, name) : null;
            default:
                return null;
        }
    }
}
