using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Cli.Sql;

/// <summary>Formats a query's execution plan.</summary>
internal static class PlanText
{
    /// <summary>The reason, then a line for each part: its silo, how long it took, and what it read.</summary>
    public static IEnumerable<string> Lines(SqlPlan plan)
    {
        yield return CellText.OneLine(plan.Reason);
        if (!plan.IsSplit)
            yield break;

        var durations = plan.Parts.Select(part => Duration.Format(part.Duration)).ToList();
        var (silo, duration) = (plan.Parts.Max(part => part.Silo.Length), durations.Max(text => text.Length));
        for (var i = 0; i < plan.Parts.Count; i++)
        {
            yield return $"  {plan.Parts[i].Silo.PadRight(silo)}  {durations[i].PadLeft(duration)}  "
                + $"{CellText.OneLine(plan.Parts[i].Reads)}";
        }
    }
}
