namespace Cluster.Data.Pipelines;

/// <summary>The job that runs a pipeline.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.PipelineOptions")]
internal sealed record PipelineOptions : JobOptions
{
    /// <summary>The <see cref="JobStatus.Kind"/> of such a job.</summary>
    public const string Kind = "Pipeline";

    /// <summary>The written <see cref="PipelinePlan"/>.</summary>
    [Id(0)]
    public required string Plan { get; init; }

    /// <summary>An uploaded build, a file in the silos' folder, or null if the plan has no code of the user's.</summary>
    [Id(1)]
    public string? Assembly { get; init; }

    public static PipelineOptions Of(PipelinePlan plan) =>
        new() { Plan = plan.Write(), Paths = plan.Root.Sources().Select(source => source.Settings.Path).Distinct().ToArray() };
}
