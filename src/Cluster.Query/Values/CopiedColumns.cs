using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>Keeps a query from treating the columns of a copy as their text. See <see cref="SourceType"/>.</summary>
internal sealed class CopiedColumns(DuckDBConnection database, CheckedQuery query, TableUses uses, List<DuckDBParameter> parameters)
{
    /// <summary>After <see cref="Check"/>: the source's type of each column of a new table; empty if none has one.</summary>
    public IReadOnlyList<SourceType?> Stored { get; private set; } = [];

    /// <summary>Returns the text to run, which differs only for a <see cref="SourceType.Request"/>.</summary>
    /// <exception cref="QueryException">The query must not run.</exception>
    public string Check(WorkerRequest request, string text, QueryTables tables)
    {
        // The silo that split a query has checked it.
        IEnumerable<string> names = request.IsTree || query.Tree is null ? [] : query.Tables;
        var hidesTables = uses.Sources.Any(node => Text(node["function"], "function_name") is "query" or "query_table" or "histogram");
        var read = names.SelectMany(name => ColumnsOf(name) ?? ViewTables.Typed(request.Views, name))
            .Where(one => one.SourceType is not null && (hidesTables || MayRead(one))).ToList();
        if (read.Count == 0)
            return text;

        var root = QueryTree.Root(query.Tree!);
        var described = Text(root["from_table"], "show_type") == "DESCRIBE" ? root["from_table"]!["query"] as JsonObject : null;
        var isRequest = described is not null && text.EndsWith(SourceType.Request, StringComparison.Ordinal);
        if (described is not null && !isRequest)
            return text;

        var types = new TargetTypes(database, tables, text, parameters);
        var check = new SourceTypeCheck(
            node =>
            {
                var name = Text(node, "table_name") ?? "";
                return ColumnsOf(name) ?? (types.Describe(node) is { } found ? ViewTables.WithTypes(found, request.Views, name) : null);
            },
            name => parameters.Exists(given => SqlText.IsSameName(given.ParameterName, name) && given.Value is string and [.., ' ']));
        var refusal = QueryTree.IsAnalysable(query.Tree!) ? check.Follow(described ?? root) : null;
        if (isRequest)
            return WithSourceTypes(text, check);

        if (refusal is not null)
            throw new QueryException(refusal);

        if ((hidesTables || !check.IsComplete) && read.Find(column => column.SourceType != SourceType.Padded) is { } doubtful)
        {
            // A fault in the query can be the cause, so its error goes first.
            CatalogTables.Create(database, query.Tables, columns: null);
            if (Text(root["from_table"], "type") != "SHOW_REF")
                ResultColumns.Of(database, text, parameters);

            throw new QueryException(SourceTypeCheck.Refusal(doubtful.Name, new(doubtful.SourceType!), "use it in a query of this form"));
        }

        var output = request.Output.Length == 0 || !check.IsComplete ? null : JsonSerializer.Deserialize<QueryOutput>(request.Output);
        if (output is { Format: null, Into: [] } && check.Shown.Any(column => column.Type is not null))
            Stored = [.. check.Shown.Select(column => column.Type)];
        else if (output is { Into: [_, ..] })
            CheckInsert(output, check.Shown);

        return text;
    }

    private static IEnumerable<ResultColumn>? ColumnsOf(string name) => CatalogTables.Find(name)?.Columns;

    private static void CheckInsert(QueryOutput output, IReadOnlyList<(string Name, SourceType? Type)> shown)
    {
        var targets = ColumnAssignment.Listed(output);
        foreach (var (index, (name, type)) in shown.Index())
        {
            var target = output.Matching is ColumnMatching.ByName or ColumnMatching.KnownNames
                ? targets.Find(one => SqlText.IsSameName(one.Name, name))
                : targets.ElementAtOrDefault(index);
            if (target is not null && type?.Misfit(target.Name, target.ValueType, target.SourceType) is { } refusal)
                throw new QueryException(refusal);
        }
    }

    private static string WithSourceTypes(string describe, SourceTypeCheck check)
    {
        var types = check.Shown.Select(column => check.IsComplete && column.Type is { } type ? SqlText.Quoted(type.Described) : "NULL");
        return $"""
            SELECT column_name, coalesce(([{string.Join(", ", types)}]::VARCHAR[])[row_number() OVER ()], column_type) AS column_type
            FROM ({describe})
            """;
    }

    /// <summary>A table's name or alias can stand for its whole row, and a natural join names no columns.</summary>
    private bool MayRead(ResultColumn column) => uses.MayRead(column.Name) || query.Tree!.Contains("\"NATURAL\"", StringComparison.Ordinal)
        || uses.Sources.Any(node => uses.UsesWhole(Text(node, "alias") is { Length: > 0 } alias ? alias : NameOf(node) ?? "?"));
}
