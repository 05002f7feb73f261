using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Analyzes queries with large inputs, so that the silo can split them.</summary>
internal static class LargeQuery
{
    private const int MaxKnown = 32;

    /// <summary>An analysis includes its file list, so analyses with more files than this are not cached.</summary>
    private const int MaxKnownFiles = 2048;

    private static readonly Dictionary<string, QueryAnalysis> Known = [];

    /// <summary>
    /// Analyzes the query's inputs. Returns null if no table is large enough to split, or if DuckDB fails; running the query then reports
    /// the error.
    /// </summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="text">The SQL to run. Its column names can differ from those of SQL regenerated from its tree.</param>
    /// <param name="query">Its tree.</param>
    /// <param name="uses">The columns that it names.</param>
    /// <param name="parameters">Its values.</param>
    /// <param name="groups">How the tables are read that are not left to DuckDB, see <see cref="TableFiles.Groups"/>.</param>
    /// <param name="request">Supplies the minimum size at which a table is split.</param>
    public static QueryAnalysis? Analyse(
        DuckDBConnection database, string text, CheckedQuery query, TableUses uses, IReadOnlyCollection<DuckDBParameter> parameters,
        IReadOnlyDictionary<string, IReadOnlyList<FileGroup>> groups, WorkerRequest request)
    {
        if (query.Tree is null || !QueryTree.IsAnalysable(query.Tree))
            return null;

        var root = QueryTree.Root(query.Tree);
        try
        {
            var files = new InputFiles(database, root, uses, parameters, groups);
            if (!files.Tables.Any(table => table.Bytes >= request.AnalyseFrom))
                return null;

            var key = Key(request, text, files);
            if (key is not null && Known.TryGetValue(key, out var known))
                return known;

            files.Note(request.AnalyseFrom);
            var analysis = new QueryAnalysis(root, ResultColumns.Of(database, text, parameters), Inputs(database, root, parameters))
            {
                Id = Guid.NewGuid(),
            };
            if (Known.Count == MaxKnown)
                Known.Clear();
            return key is null ? analysis : Known[key] = analysis;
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

    /// <summary>
    /// A hash of all that an analysis depends on: the request with its parameters and table versions, the files that its patterns match
    /// now, how they are read, and their versions. Null if a change could go unnoticed.
    /// </summary>
    private static string? Key(WorkerRequest request, string text, InputFiles files)
    {
        var names = files.Tables.SelectMany(table => table.Files).Select(file => file.Name).ToList();
        var hasUnknownInputs = files.HasOtherTables || names.Count > MaxKnownFiles || files.Tables.Any(one => one.Groups is []);
        if (request.Output.Length > 0 || hasUnknownInputs)
            return null;
        var versions = names.ConvertAll(FileVersion.Of);
        return versions.TrueForAll(version => version is { IsSettled: true })
            ? Convert.ToHexString(SHA256.HashData(
                JsonSerializer.SerializeToUtf8Bytes<object[]>([request.ToBytes(), text, files.Tables.ToList(), versions])))
            : null;
    }

    private static string[] Inputs(DuckDBConnection database, JsonObject root, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        if ((string?)root["type"] != "SELECT_NODE" || (string?)root["from_table"]!["type"] == "EMPTY")
            return [];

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
