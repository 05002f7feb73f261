using Cluster.Silo.Files;

namespace Cluster.Silo.Data.Messages;

/// <summary>The description of a job that each silo receives. Splits are derived from the files and the split size.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobPlan")]
internal sealed record JobPlan
{
    public const int PartitionsPerSilo = 2;

    [Id(0)]
    public required string JobId { get; init; }

    [Id(1)]
    public required JobSpec Spec { get; init; }

    [Id(2)]
    public required IReadOnlyList<InputFile> Files { get; init; }

    [Id(3)]
    public required long SplitBytes { get; init; }

    [Id(4)]
    public required int Partitions { get; init; }

    /// <summary>The trace that the job belongs to (W3C traceparent), or null.</summary>
    [Id(5)]
    public string? TraceParent { get; init; }

    /// <summary>The number of consecutive shuffles. Reduce tasks are numbered in shuffle order.</summary>
    [Id(6)]
    public int Shuffles { get; init; } = 1;

    /// <summary>Null unless the job reads or writes a table.</summary>
    [Id(7)]
    public JobTables? Tables { get; init; }

    public long TotalBytes => Files.Sum(file => file.Length);

    /// <summary>The shuffle that a reduce task reads.</summary>
    public int ShuffleOf(TaskId reduce) => reduce.Index / Partitions;

    public int PartitionOf(TaskId reduce) => reduce.Index % Partitions;

    /// <summary>The tasks of a stage. Stage 0 has the map tasks, and stage s + 1 has the reduce tasks of shuffle s.</summary>
    public IEnumerable<TaskId> TasksOf(int stage, int splits) =>
        stage == 0
            ? Enumerable.Range(0, splits).Select(TaskId.Map)
            : Enumerable.Range((stage - 1) * Partitions, Partitions).Select(TaskId.Reduce);

    /// <summary>
    /// The segment of a task's output that holds a partition of a later shuffle. The result counts as partition 0 of an extra shuffle after
    /// the last one.
    /// </summary>
    public int SegmentOf(int shuffle, int partition, TaskId source)
    {
        var stage = source.Stage == TaskStage.Map ? 0 : ShuffleOf(source) + 1;
        return ((shuffle - stage) * Partitions) + partition;
    }
}
