namespace Cluster.Data;

/// <summary>Selects jobs from the cluster's history. A property that is not set matches every job.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobFilter")]
public sealed record JobFilter
{
    /// <summary>Gets a string to find in the job's ID, kind, inputs, output or error, ignoring case.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>
    /// Gets the state to match. <see cref="JobState.Planning"/> and <see cref="JobState.Running"/> both match every unfinished job.
    /// </summary>
    [Id(1)]
    public JobState? State { get; init; }

    /// <summary>Gets the kind to match: <c>WordCount</c>, or the full name of the mapper class.</summary>
    [Id(2)]
    public string? Kind { get; init; }

    /// <summary>Gets the earliest submission time to match, inclusive.</summary>
    [Id(3)]
    public DateTimeOffset? From { get; init; }

    /// <summary>Gets the latest submission time to match, exclusive.</summary>
    [Id(4)]
    public DateTimeOffset? To { get; init; }

    /// <summary>Whether a job's index entry matches the filter.</summary>
    internal bool Matches(JobStatus job) =>
        (State is null || (State is JobState.Planning or JobState.Running ? !job.IsFinal : job.State == State))
        && (Kind is null || job.Kind == Kind)
        && (From is null || job.SubmittedAt >= From)
        && (To is null || job.SubmittedAt < To)
        && (string.IsNullOrEmpty(Text)
            || Texts(job).Any(text => text is not null && text.Contains(Text, StringComparison.OrdinalIgnoreCase)));

    private static IEnumerable<string?> Texts(JobStatus job) => [job.Id, job.Kind, job.Output, job.Error, .. job.Inputs];
}
