using Cluster.Data;

namespace Cluster.Silo.Data.Messages;

/// <summary>What a silo says about its share of a job.</summary>
/// <param name="Standing">How it takes the driver; unless current, the rest is empty.</param>
/// <param name="Version">Send it with the next poll, to get what changed since.</param>
/// <param name="Tasks">The attempts that changed, and those at work.</param>
/// <param name="Workers">How many steps the silo does at once.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.HostReport")]
internal sealed record HostReport(
    [property: Id(0)] Standing Standing,
    [property: Id(1)] long Version,
    [property: Id(2)] IReadOnlyList<TaskReport> Tasks,
    [property: Id(3)] int Workers);

/// <summary>How a silo takes a driver's message.</summary>
internal enum Standing
{
    /// <summary>It belongs to the newest driver that the silo knows of.</summary>
    Current,

    /// <summary>A driver of a later epoch has taken over; the sender must stop.</summary>
    Fenced,

    /// <summary>The silo does not know the job (any more); outputs it had are lost.</summary>
    Unknown,
}

/// <summary>How an attempt stands.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskReport")]
internal sealed record TaskReport
{
    [Id(0)]
    public required TaskAttempt Attempt { get; init; }

    [Id(1)]
    public required TaskState State { get; init; }

    /// <summary>Bytes handled: of a map task read, of a reduce task fetched, of the write task written.</summary>
    [Id(2)]
    public long Bytes { get; init; }

    /// <summary>Bytes of the output, once done.</summary>
    [Id(3)]
    public long OutputBytes { get; init; }

    /// <summary>Of a reduce task: everything is fetched and folded, and what is left is sorting.</summary>
    [Id(4)]
    public bool Shuffled { get; init; }

    /// <summary>Why it failed.</summary>
    [Id(5)]
    public string? Error { get; init; }

    /// <summary>The failure would come again on any silo: the job fails without another attempt.</summary>
    [Id(6)]
    public bool IsFatal { get; init; }

    /// <summary>Outputs of other tasks that could not be fetched any more.</summary>
    [Id(7)]
    public IReadOnlyList<TaskAttempt> Lost { get; init; } = [];

    /// <summary>Of the write task, once ready: the result.</summary>
    [Id(8)]
    public WrittenResult? Result { get; init; }

    /// <summary>Of a map task, once done: what was no text in the encoding that it was read in.</summary>
    [Id(9)]
    public IReadOnlyList<GarbledText>? Garbled { get; init; }

    /// <summary>Of a map task, once done: what may be wrong with the records that it read.</summary>
    [Id(10)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>How many bytes of a file were no text in the encoding that they were read in.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.GarbledText")]
internal readonly record struct GarbledText([property: Id(0)] string Path, [property: Id(1)] long Bytes);

/// <summary>How an attempt at a task stands on its silo.</summary>
internal enum TaskState
{
    /// <summary>Queued or at work.</summary>
    Running,

    /// <summary>
    /// Of the write task: the result is complete and its file durable under a temporary name; it waits for leave to rename it.
    /// </summary>
    Ready,

    /// <summary>Finished; its output can be fetched.</summary>
    Done,

    /// <summary>Ended without an output.</summary>
    Failed,
}
