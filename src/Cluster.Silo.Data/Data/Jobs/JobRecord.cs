using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Data;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;
using Cluster.Silo.Migrations;
using Cluster.Silo.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>
/// A job's durable state. Written on acceptance, after planning, before the commit, on completion, and whenever the driver changes.
/// </summary>
internal sealed record JobRecord
{
    /// <summary>A finished job with more partitions than this does not store their statuses.</summary>
    public const int RememberedPartitions = 2000;

    /// <summary>The job ID; null in records of storage format 1.</summary>
    public string? Id { get; init; }

    public required JobSpec Spec { get; init; }

    public required JobState State { get; init; }

    /// <summary>The driver's epoch. Each activation that takes over the job increments it, and silos reject earlier epochs.</summary>
    public required long Epoch { get; init; }

    public required DateTimeOffset SubmittedAt { get; init; }

    public string? TraceParent { get; init; }

    public IReadOnlyList<InputFile>? Files { get; init; }

    public JobTables? Tables { get; init; }

    public long SplitBytes { get; init; }

    public int Partitions { get; init; }

    /// <summary>See <see cref="JobPlan.Shuffles"/>.</summary>
    public int Shuffles { get; init; } = 1;

    /// <summary>Set before the file gets its final name: from here on the job can only succeed, or fail in the renaming itself.</summary>
    public bool IsCommitting { get; init; }

    /// <summary>The number of unexpected driver failures.</summary>
    public int Breakdowns { get; init; }

    /// <summary>The silo of the driver; null in records of storage formats 1 to 3.</summary>
    public string? Driver { get; init; }

    /// <summary>How often a silo has crashed while it ran the job, since more than <see cref="DoneAtCrash"/> tasks were done.</summary>
    public int Crashes { get; init; }

    /// <summary>The most tasks that were done after any crash.</summary>
    public int DoneAtCrash { get; init; }

    public string? Error { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    public JobResult? Result { get; init; }

    /// <summary>The stages and partitions at the end.</summary>
    public IReadOnlyList<StageStatus>? Stages { get; init; }

    public IReadOnlyList<PartitionStatus>? FinalPartitions { get; init; }

    [JsonIgnore]
    public bool IsFinal => State is JobState.Succeeded or JobState.Failed or JobState.Cancelled;

    public static JobRecord? Read(StoredDocument document) =>
        document.Json is { } json ? JsonSerializer.Deserialize<JobRecord>(JobFilesMigration.Apply(JobMigration.Apply(json))) : null;

    public void WriteTo(StoredDocument document) => document.Json = JsonSerializer.Serialize(this);
}
