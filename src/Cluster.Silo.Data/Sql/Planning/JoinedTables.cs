using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Replaces the tables and files of a query with copies, which the steps of a stream can read.</summary>
internal sealed class JoinedTables(PlanningSession session)
{
    public const int MaxBytes = 16 << 20;

    private readonly List<JoinedTable> _copies = [];

    private int BytesLeft => MaxBytes - _copies.Sum(copy => copy.Rows.Length);

    /// <summary>Changes the query to read copies, and returns them.</summary>
    public async Task<IReadOnlyList<JoinedTable>> CopyAsync(JsonObject root)
    {
        while (root.Nodes().FirstOrDefault(IsOutside) is { } table)
        {
            if (await TryCopySubqueryAsync(root, table).ConfigureAwait(false))
                continue;

            var copy = await TryCopyAsync(Bare(table)).ConfigureAwait(false) ?? throw TooLarge(OriginOf(table));
            var key = KeyOf(table);
            foreach (var use in root.Nodes().Where(node => IsOutside(node) && KeyOf(node) == key).ToList())
            {
                var named = copy.Named(AliasOf(use));
                named["column_name_alias"] = use["column_name_alias"]!.DeepClone();
                use.ReplaceWith(named);
            }
        }

        return _copies;
    }

    /// <summary>Copies the current rows of tables. The steps and the state depend on their columns, so these stay the same.</summary>
    public async Task<IReadOnlyList<JoinedTable>> CopyAgainAsync(IEnumerable<JoinedTable> tables, TypeWatch? types)
    {
        foreach (var table in tables)
        {
            var origins = string.Join(", ", table.Origins);
            var query = $"SELECT {string.Join(", ", table.Columns.Select(old => SqlText.Identifier(old.Name)))} FROM ({table.Query})";
            var (columns, rows) = await session.CopyAsync(query, BytesLeft).ConfigureAwait(false) ?? throw TooLarge(origins);
            if (table.Columns.Zip(columns).FirstOrDefault(pair => pair.First.Type != pair.Second.Type) is ({ } before, { } now))
            {
                throw new TableException($"The column {before.Name} of {origins} is now {now.Type}, but the stream needs {before.Type}. "
                    + "Restore the type, or drop the stream and create it again.");
            }

            var typed = table.Columns.Zip(columns, (planned, found) => (planned.Name, planned.SourceType, found.SourceType));
            if (types is not null)
                await types.SeeAsync(table.Name, typed, CancellationToken.None).ConfigureAwait(false);

            _copies.Add(table with { Rows = rows });
        }

        return _copies;
    }

    private static TableException TooLarge(string origin) => Refusal.Of(
        $"with {origin}, the tables that it joins have more than {MaxBytes >> 20} MiB",
        "Select only the rows and columns that you need in a subquery, or join the table when you query the view.");

    private static string OriginOf(JsonObject table) => table.Text("table_name") is { } name
        ? table.Text("schema_name") is { Length: > 0 } schema ? $"{schema}.{name}" : name
        : table.Nodes().Select(node => node.Text("value")).FirstOrDefault(path => path is not null) ?? AliasOf(table);

    private static bool IsOutside(JsonObject table) => table.Type() switch
    {
        "BASE_TABLE" => table[QueryAnalysis.Files] is null && table.NamedQuery() is null,
        "TABLE_FUNCTION" => table["function"].Text("function_name") is not ("unnest" or "range" or "generate_series" or "json_each"),
        _ => false,
    };

    /// <summary>DuckDB names a file's rows after the file. Without quotes, <c>users.csv</c> is parsed as a schema and a table.</summary>
    private static string AliasOf(JsonObject table) => (table.Text("alias"), table.Text("schema_name"), table.Text("table_name")) switch
    {
        ("", { Length: > 0 } stem and not "main", _) => stem,
        ("", _, { } name) when Path.GetFileName(name).Split('.')[0] is { Length: > 0 } stem && !name.AsSpan().ContainsAny("*?[") => stem,
        _ => PartitionedTable.AliasOf(table),
    };

    private static JsonObject Bare(JsonObject table)
    {
        var bare = table.Named("");
        bare["column_name_alias"] = new JsonArray();
        bare.Nodes().ToList().ForEach(node => node.Remove("query_location"));
        return bare;
    }

    private static string KeyOf(JsonObject table) => QueryTree.ToText(Bare(table));

    /// <summary>Whether a subquery shares no table with the rest. Two copies of a table could be of different versions.</summary>
    private static bool IsSeparate(JsonObject root, JsonObject query)
    {
        var inside = query.Nodes().ToHashSet();

        // Run alone, the subquery would resolve an outer column "user" to the function of that name.
        var seesNoColumns = query.Above().Contains(root["cte_map"]) && query.OwnSelect() == root;
        return (seesNoColumns || !inside.Any(node => SameEverywhere.IsPlainFunction(node.PlainColumn() ?? "")))
            && inside.All(StaysInside)
            && !root.Nodes().Except(inside).Where(IsOutside).Select(KeyOf).Intersect(inside.Where(IsOutside).Select(KeyOf)).Any();

        bool StaysInside(JsonObject node) =>
            node[QueryAnalysis.Files] is null && (node.NamedQuery() is not { } named || inside.Contains(named));
    }

    /// <summary>Copies the largest subquery around a table that can run by itself. Its rows are usually fewer than the table's.</summary>
    private async Task<bool> TryCopySubqueryAsync(JsonObject root, JsonObject table)
    {
        foreach (var query in table.Above().Where(node => node.IsQuery() && node.Parent?["node"] == node).Reverse())
        {
            try
            {
                if (IsSeparate(root, query)
                    && await TryCopyAsync(Tree.Subquery(query.DeepClone(), null, null)).ConfigureAwait(false) is { } copy)
                {
                    query.ReplaceWith(QueryTree.SelectAll(copy));
                    return true;
                }
            }
            catch (TableException e) when (e.Message.Contains("referenced ", StringComparison.OrdinalIgnoreCase))
            {
                // The subquery refers to an outer column. If that column does not exist, binding the whole query reports it.
            }
        }

        return false;
    }

    private async Task<JsonObject?> TryCopyAsync(JsonObject table)
    {
        var text = await session.TextAsync(QueryTree.SelectAll(table)).ConfigureAwait(false);
        if (await session.CopyAsync(text, BytesLeft).ConfigureAwait(false) is not var (columns, rows))
            return null;

        _copies.Add(new JoinedTable(string.Create(CultureInfo.InvariantCulture, $"cluster table {_copies.Count}"), rows)
        {
            Query = text,
            Columns = columns,
            Origins = [.. table.Nodes().Where(IsOutside).Select(OriginOf)],
        });
        return session.Declare(_copies[^1].Name, columns);
    }
}
