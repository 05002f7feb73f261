using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>The two steps of a query before its table is divided.</summary>
/// <param name="Part">The first step. Its FROM is the query's own.</param>
/// <param name="Columns">The columns that it gives.</param>
/// <param name="Merge">The last step.</param>
/// <param name="How">A description of the strategy, for display.</param>
internal sealed record Steps(JsonObject Part, IReadOnlyList<string> Columns, JsonObject Merge, string How)
{
    /// <summary>The columns by which the last step can be partitioned. Empty if it needs all rows.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Replaces <see cref="How"/> if the last step is also distributed.</summary>
    public string SharedHow { get; init; } = "";

    /// <summary>Whether the first step returns one row per input row, instead of aggregating.</summary>
    public bool GivesValues { get; init; }

    /// <summary>Whether the first step gives rows of the result.</summary>
    public bool GivesResult { get; init; }

    /// <summary>Returns the steps of a query; null unless they are guaranteed to preserve its result.</summary>
    public static Steps? Of(QueryAnalysis query, int maxRows, out string? obstacle)
    {
        if (new AggregateSteps(query) is { IsNeeded: true } aggregates)
        {
            var steps = aggregates.Split(out obstacle) ?? new AggregateSteps(query, givesValues: true).Split(out _);
            obstacle = steps is null ? obstacle : null;
            return steps;
        }

        return new WindowSteps(query) is { IsNeeded: true } windows
            ? windows.Split(out obstacle)
            : new RowSteps(query, maxRows).Split(out obstacle);
    }

    /// <summary>
    /// Splits the last step into one step per partition of the <see cref="Keys"/> and a final merge. Returns null if that is impossible.
    /// </summary>
    public Steps? OfLastStep(QueryAnalysis query, int maxRows) =>
        new RowSteps(query with { Query = Merge, Inputs = Columns }, maxRows, takesAny: true).Split(out _);
}

/// <summary>The steps that replace a query's last step when that is distributed too.</summary>
/// <param name="Step">The shared step. Each of its parts reads some buckets of the rows.</param>
/// <param name="Merge">The step after it.</param>
/// <param name="How">A description of the strategy, for display.</param>
internal sealed record Regrouping(SplitStep Step, string Merge, string How)
{
    /// <param name="query">The query.</param>
    /// <param name="steps">Its steps.</param>
    /// <param name="buckets">The number of buckets.</param>
    /// <param name="sharing">How the query is shared.</param>
    public static Regrouping? Create(QueryAnalysis query, Steps steps, int buckets, Sharing sharing) =>
        steps.OfLastStep(query, sharing.MaxRows) is not { } rows ? null : new Regrouping(
            new SplitStep(
                [
                    .. Enumerable.Range(0, buckets).Select(bucket =>
                        new QueryPart(QueryTree.ToStatement(rows.Part), rows.Columns, SplitQuery.Share(bucket, buckets, "of the groups"))
                        {
                            Bucket = bucket,
                        }),
                ],
                Buckets: 1,
                GivesResult: sharing.Within is null),
            sharing.Statement(rows.Merge),
            sharing.Describe(steps.SharedHow));
}
