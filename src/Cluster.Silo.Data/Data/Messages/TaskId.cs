namespace Cluster.Silo.Data.Messages;

/// <summary>A task within a job: a map split, a reduce partition, or the one write task.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskId")]
internal readonly record struct TaskId([property: Id(0)] TaskStage Stage, [property: Id(1)] int Index)
{
    public static TaskId Write { get; } = new(TaskStage.Write, 0);

    public static TaskId Map(int split) => new(TaskStage.Map, split);

    public static TaskId Reduce(int partition) => new(TaskStage.Reduce, partition);
}

/// <summary>The kind of a task.</summary>
internal enum TaskStage
{
    /// <summary>Reads a split and folds its pairs by key, for each reduce partition.</summary>
    Map,

    /// <summary>Fetches a partition's pairs from all map outputs, folds and sorts them.</summary>
    Reduce,

    /// <summary>Merges the reduce outputs into the result and its file.</summary>
    Write,
}

/// <summary>One attempt at a task. Numbers are unique within a job, because their high bits are the driver's epoch.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskAttempt")]
internal readonly record struct TaskAttempt([property: Id(0)] TaskId Task, [property: Id(1)] long Number);
