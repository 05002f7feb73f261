using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Looks into queries that read much, so that the silo can share them out.</summary>
internal static class LargeQuery
{
    /// <summary>
    /// What the query reads; null when no table has <paramref name="fromBytes"/>, or when something is not as it should be: running the
    /// query then says what.
    /// </summary>
    /// <param name="database">The query's.</param>
    /// <param name="text">What would run. The names of its columns can differ from those of a text that is made of its tree.</param>
    /// <param name="query">Its tree.</param>
    /// <param name="parameters">Its values.</param>
    /// <param name="groups">How the tables are read that are not left to DuckDB, see <see cref="TableFiles.Groups"/>.</param>
    /// <param name="fromBytes">The size from which on a table is divided.</param>
    public static QueryAnalysis? Analyse(
        DuckDBConnection database, string text, CheckedQuery query, IReadOnlyCollection<DuckDBParameter> parameters,
        IReadOnlyDictionary<string, IReadOnlyList<FileGroup>> groups, long fromBytes)
    {
        if (query.Tree is null || fromBytes == long.MaxValue || !QueryTree.IsAnalysable(query.Tree))
        {
            return null;
        }

        var root = QueryTree.Root(query.Tree);
        try
        {
            if (!InputFiles.Note(database, root, parameters, groups, fromBytes))
            {
                return null;
            }

            return new QueryAnalysis(root, ResultColumns.Of(database, text, parameters), Inputs(database, root, parameters));
        }
        catch (QueryException unclear)
        {
            return new QueryAnalysis(root, [], []) { Obstacle = unclear.Message };
        }
        catch (DuckDBException)
        {
            return null;
        }
    }

    private static string[] Inputs(DuckDBConnection database, JsonObject root, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        if ((string?)root["type"] != "SELECT_NODE" || (string?)root["from_table"]!["type"] == "EMPTY")
        {
            return [];
        }

        if (root["from_table"]![QueryAnalysis.Files].Deserialize<TableFiles>()?.Columns is { } known
            && root["from_table"]!["column_name_alias"] is JsonArray { Count: 0 })
        {
            return [.. known.Select(column => column.Name)];
        }

        // The same FROM, with nothing selected by name and nothing grouped.
        var all = QueryTree.SelectAll(root["from_table"]!.DeepClone());
        all["cte_map"] = root["cte_map"]!.DeepClone();
        var text = ParseTree.ToText(database, QueryTree.ToStatement(all));
        return [.. ResultColumns.OfPart(database, text, parameters).Select(column => column.Name)];
    }
}
