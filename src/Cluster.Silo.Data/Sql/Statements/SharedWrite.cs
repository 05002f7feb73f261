using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Lets the parts of a split query write a statement's rows, in place of the step that would merge them.</summary>
internal abstract class SharedWrite(QueryOutput output, StagingFolder staging)
{
    public StagingFolder Staging => staging;

    protected QueryOutput Output => output;

    /// <summary>Whether independent parts can produce the output.</summary>
    protected abstract bool IsDivisible { get; }

    /// <summary>Whether the step's rows are the result as they are: the merge would not sort, limit or deduplicate them.</summary>
    public bool CanWrite(SplitStep step, string merge) =>
        IsDivisible && step.GivesResult && !QueryTree.Root(merge).Items("modifiers").Any();

    /// <summary>Returns the step with parts that write.</summary>
    public SplitStep Plan(SplitStep step, string merge, IReadOnlyList<string> types) => step with
    {
        Parts = [.. step.Parts.Select((part, index) =>
        {
            // The merge gives the columns their names.
            var query = QueryTree.Root(merge).DeepClone().AsObject();
            var columns = new JsonArray([.. part.Columns.Select(name => (JsonNode)name)]);
            query["from_table"] = Tree.Subquery(QueryTree.Root(part.Query).DeepClone(), WorkerRequest.StoredTable, columns);
            return part with { Query = QueryTree.ToStatement(query), Write = WriteOf(index, [.. types]) };
        })],
    };

    /// <summary>Combines the parts' outputs in order. Returns the written rows, or the reason why one silo must write them.</summary>
    public abstract Task<(WrittenRows? Rows, string? Obstacle)> CombineAsync(IReadOnlyList<string> paths, CancellationToken stop);

    protected abstract PartWrite WriteOf(int part, string[] types);

    protected static PartReport ReadReport(string path) => JsonSerializer.Deserialize<PartReport>(File.ReadAllBytes(path))!;
}
