using Cluster.Sql;

namespace Cluster.Data.Pipelines;

/// <summary>Runs the queries that a pipeline reads, and keeps their results in the main store until it is disposed.</summary>
internal sealed class QuerySources(ClusterSql sql) : IAsyncDisposable
{
    private readonly Dictionary<Node, ExportedRows> _results = [];

    public IEnumerable<string> Warnings => _results.Values.SelectMany(rows => rows.Warnings);

    /// <summary>Returns a node's plan with a Parquet file in place of each query. A dataset used twice is queried once.</summary>
    public async Task<PlanNode> ResolveAsync(Node node, PlanNode plan, CancellationToken cancellationToken)
    {
        if (node is ISourceNode { Query: { } query } source)
        {
            if (!_results.TryGetValue(node, out var rows))
            {
                rows = await sql.ExportAsync(query, repeatable: false, source.DecimalColumns, cancellationToken).ConfigureAwait(false);
                _results[node] = rows;
            }

            return plan with { Settings = (source.Settings with { Path = rows.Path }).Write() };
        }

        var inputs = new List<PlanNode>();
        foreach (var (input, planned) in node.Parts.Inputs.Zip(plan.Inputs))
            inputs.Add(await ResolveAsync(input, planned, cancellationToken).ConfigureAwait(false));

        return plan with { Inputs = inputs };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var rows in _results.Values)
            await rows.DisposeAsync().ConfigureAwait(false);
    }
}
