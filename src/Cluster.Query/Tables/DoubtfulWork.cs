using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using static Cluster.Query.TableUses;

namespace Cluster.Query;

/// <summary>Refuses the work that depends on a doubtful part of a file. Looking at its rows is allowed, and so is a cast.</summary>
internal static class DoubtfulWork
{
    /// <summary>Stands for the type of a new table's column. Later queries could no longer tell that its text is doubtful.</summary>
    private const string Inferred = "inferred";

    /// <exception cref="QueryException">The query computes with a doubtful column, or stores it as anything but text.</exception>
    public static void Refuse(
        WorkerRequest request, CheckedQuery query, TableUses uses, QueryTables tables, TargetTypes types, List<DuckDBParameter> parameters)
    {
        var doubtful = tables.Sources.Where(source => source.Reading.Doubts.Count > 0).ToList();
        if (request.IsTree || query.Tree is null || (doubtful.Count == 0 && tables.EmptyFile is null))
            return;

        var output = request.Output.Length == 0 ? null : JsonSerializer.Deserialize<QueryOutput>(request.Output);
        var createsTable = output is { Format: null, Into: [] };
        if (createsTable && uses.HasStar && tables.EmptyFile is { } empty)
            throw new QueryException($"{empty} is empty, so the columns of the new table are unknown. Give the file a header or rows.");

        var targets = output is null or { Into: [] } ? null : ColumnAssignment.Listed(output);
        var found = new Dictionary<string, List<FileColumn>>(StringComparer.Ordinal);
        var flow = new ColumnFlow(
            ColumnsOf,
            name => parameters.Exists(parameter => SqlText.IsSameName(parameter.ParameterName, name) && parameter.Value is string),
            targets is null && !createsTable ? null : TargetOf);
        var hidesTables = uses.Sources.Any(node => Text(node["function"], "function_name") is "query" or "query_table" or "histogram");
        var isFollowed = !hidesTables && QueryTree.IsAnalysable(query.Tree) && flow.Follow(QueryTree.Root(query.Tree));
        foreach (var source in doubtful)
        {
            var isRead = hidesTables || uses.Sources.Any(node => tables.SourceOf(node) == source && !NameFinder.IsDescribed(node));
            if (isRead && source.Reading.Doubts.FirstOrDefault(doubt => IsComputed(source, doubt)) is { } first)
                throw new QueryException(first.Text);
        }

        bool IsComputed(QueryTables.Source source, ColumnDoubt doubt) => isFollowed
            ? found.GetValueOrDefault(source.Files.Key)?.Find(column => column.Name == doubt.Column)?.WithParts()
                .Where(part => part.Parts.Length == 0).ElementAt(doubt.Leaf).IsComputed == true
            : hidesTables || uses.MayRead(doubt.Column);

        string? TargetOf(string name, int index) => targets is null ? Inferred
            : (output!.Matching == ColumnMatching.ByName
                ? targets.Find(target => SqlText.IsSameName(target.Name, name))
                : targets.ElementAtOrDefault(index))?.ValueType;

        List<FileColumn>? ColumnsOf(JsonObject node)
        {
            var key = tables.SourceOf(node)?.Files.Key;
            var columns = found.GetValueOrDefault(key ?? "")
                ?? types.Describe(node)?.Select(column => new FileColumn(column.Name, new SqlType(column.Type), key is not null)).ToList();
            if (key is not null && columns is not null)
                found[key] = columns;

            return columns;
        }
    }
}

/// <summary>A column that queries may show, but not compute with.</summary>
/// <param name="Column">Its name.</param>
/// <param name="Leaf">In a nested column, the position of the doubtful part among the innermost ones.</param>
/// <param name="Text">The cause, its place and the remedy.</param>
internal sealed record ColumnDoubt(string Column, int Leaf, string Text)
{
    public static string Remedy(string column) => "Correct the file, or say what the query means with a cast, such as "
        + $"TRY_CAST({SqlText.Identifier(column)} AS DOUBLE) or {SqlText.Identifier(column)}::VARCHAR.";
}
