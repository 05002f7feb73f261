using Cluster.Silo.Data.Pipelines;

namespace Cluster.Silo.Data.Planning;

/// <summary>Collects warnings about a successful job's result.</summary>
internal sealed partial class JobTracker
{
    /// <summary>Returns the warnings about the tables, followed by those of the tasks.</summary>
    public IReadOnlyList<string> Warnings() => (_plan.Tables?.Warnings ?? [])
        .Concat(_maps.Concat(_reduces).SelectMany(task => task.Warnings ?? []).DistinctBy(text => text.Split(JobModels.Example)[0]))
        .ToArray();
}
