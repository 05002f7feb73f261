using Cluster.Data;

namespace Cluster.Dashboard.Components;

/// <summary>A job's progress from 0 to 1. The map stage has the most weight, followed by shuffle and reduce.</summary>
internal static class Progress
{
    public static double Of(JobStatus job) =>
        job.State == JobState.Succeeded
            ? 1
            : job.Stages.Sum(stage => Weight(stage.Name) * Parts.Jobs.Stages.Part(stage)) / Math.Max(
                1, job.Stages.Sum(stage => Weight(stage.Name)));

    private static double Weight(string stage) => stage switch
    {
        "map" => 6,
        "shuffle" or "reduce" => 2,
        _ => 1,
    };
}
