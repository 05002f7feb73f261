using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Planning;

/// <summary>The steps that replace a stream's final step when its keys are spread across silos.</summary>
/// <param name="Keys">The partial columns by any of which the state may be divided. None if it must stay on one silo.</param>
/// <param name="Share">Reduces a silo's partial rows. Null if the final step itself gives the silo's rows of the result.</param>
/// <param name="Finish">Computes the result from all silos' <paramref name="Share"/> output, read as partial rows.</param>
internal sealed record SpreadSteps(IReadOnlyList<string> Keys, string? Share = null, string? Finish = null)
{
    /// <summary>Plans the steps for the queries that are known to allow them. Null for all others.</summary>
    /// <param name="whole">The query.</param>
    /// <param name="levels">The SELECT that needs state, and those around it.</param>
    /// <param name="steps">The steps of the first of these.</param>
    /// <param name="final">The final step.</param>
    /// <param name="partial">The names of the partial columns.</param>
    /// <param name="session">A session with the partial rows declared. It cannot be reused afterward.</param>
    public static async Task<SpreadSteps?> PlanAsync(
        QueryAnalysis whole, List<QueryLevel> levels, StateSteps steps, JsonObject final, IReadOnlyList<string> partial,
        PlanningSession session)
    {
        var (first, last) = (levels[0], levels[^1]);
        var isLimited = first.Select.Modifier("LIMIT_MODIFIER") is not null;
        var isDistinct = first is { Aggregates: false, WindowCalls: [], IsDistinct: true } && !isLimited;
        var keys = isDistinct ? partial : steps.Keys;
        if (keys.Count == 0 || first is { Aggregates: true, WindowCalls: not [] })
            return null;

        if (first.Select == whole.Query ? HasModifiers(first) : isLimited)
            return await SplitAsync(first.Query with { Query = steps.Merge, Inputs = partial }, first.Select).ConfigureAwait(false);

        if (last.Select != whole.Query || levels.Skip(1).Any(level => level.Aggregates || level.WindowCalls.Count > 0))
            return null;

        if (levels.SkipLast(1).Any(HasModifiers) || final.Nodes().Any(node => node.Type() == "JOIN" || node.Class() == "SUBQUERY"))
            return null;

        return !HasModifiers(last) ? new(keys)
            : ClearNames.OfColumns(last.Query) is not null ? null
            : await SplitAsync(last.Query with { Query = final }, last.Select).ConfigureAwait(false);

        bool HasModifiers(QueryLevel level) => level.Select.Items("modifiers").Count() > (level == first && isDistinct ? 1 : 0);

        // Each silo sorts, limits and removes duplicates, and one silo does so once more.
        async Task<SpreadSteps?> SplitAsync(QueryAnalysis query, JsonObject select)
        {
            if (new RowSteps(query, int.MaxValue).Split(out _) is not { } rows)
                return null;

            var share = QueryTree.SelectAll(
                Tree.Subquery(rows.Part, "cluster share", new JsonArray([.. rows.Columns.Select(column => (JsonNode)column)])));
            var finish = select == whole.Query ? rows.Merge : new NestedQuery(whole, select).With(rows.Merge);
            StreamPlanner.RemoveUnusedQueries(finish);
            try
            {
                session.Declare(ContinuousPlan.PartsTable, await session.DescribeAsync(share).ConfigureAwait(false));
                return (await session.DescribeAsync(finish).ConfigureAwait(false)).SequenceEqual(whole.Columns)
                    ? new(keys, await session.TextAsync(share).ConfigureAwait(false), await session.TextAsync(finish).ConfigureAwait(false))
                    : null;
            }
            catch (TableException e)
            {
                // The query itself has bound, so the stream can run without these steps.
                session.Warnings.Add($"One silo computes the stream's result, because it cannot be divided: {e.Message.Split('\n')[0]}");
                return null;
            }
        }
    }
}
