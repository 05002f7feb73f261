using Cluster.Silo.Data.Pipelines;

namespace Cluster.Silo.Data.Planning;

/// <summary>Collects warnings about a successful job's result.</summary>
internal sealed partial class JobTracker
{
    private const int MaxWarnings = 20;

    /// <summary>Returns the warnings about the tables, followed by those of the tasks.</summary>
    public IReadOnlyList<string> Warnings()
    {
        var warnings = (_plan.Tables?.Warnings ?? [])
            .Concat(_maps.Concat(_reduces).SelectMany(task => task.Warnings ?? []).DistinctBy(text => text.Split(JobModels.Example)[0]))
            .ToArray();
        var more = warnings.Length - MaxWarnings;
        return more <= 0
            ? warnings
            : warnings.Take(MaxWarnings).Append($"There are warnings for {more:N0} more {(more == 1 ? "file" : "files")}.").ToArray();
    }
}
