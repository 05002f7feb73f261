using Cluster.Data;

namespace Cluster.Silo.Data.Messages;

/// <summary>A silo's report on its share of a job.</summary>
/// <param name="Standing">Whether the silo accepts the driver. If it does not, the other fields are empty.</param>
/// <param name="Version">The version to send with the next poll, to get later changes.</param>
/// <param name="Tasks">The attempts that have changed or are running.</param>
/// <param name="Workers">The number of steps that the silo runs concurrently.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.HostReport")]
internal sealed record HostReport(
    [property: Id(0)] Standing Standing,
    [property: Id(1)] long Version,
    [property: Id(2)] IReadOnlyList<TaskReport> Tasks,
    [property: Id(3)] int Workers)
{
    /// <summary>Why the job must fail: its code has ended its process.</summary>
    [Id(4)]
    public string? Error { get; init; }

    public static HostReport Refusal(Standing standing) => new(standing, 0, [], 0);
}

/// <summary>Whether a silo accepts a driver's message. Orleans sends the name of this type with a response, so it cannot change.</summary>
internal enum Standing
{
    /// <summary>The sender is the newest driver that the silo knows.</summary>
    Current,

    /// <summary>A driver of a later epoch has taken over; the sender must stop.</summary>
    Fenced,

    /// <summary>The silo does not know the job (any more); outputs it had are lost.</summary>
    Unknown,
}

/// <summary>The status of an attempt.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskReport")]
internal sealed record TaskReport
{
    [Id(0)]
    public required TaskAttempt Attempt { get; init; }

    [Id(1)]
    public required TaskState State { get; init; }

    /// <summary>The number of bytes read (map), fetched (reduce) or written (write).</summary>
    [Id(2)]
    public long Bytes { get; init; }

    /// <summary>Bytes of the output, once done.</summary>
    [Id(3)]
    public long OutputBytes { get; init; }

    /// <summary>For a reduce task: whether all input is fetched and folded.</summary>
    [Id(4)]
    public bool Shuffled { get; init; }

    /// <summary>The reason for a failure.</summary>
    [Id(5)]
    public string? Error { get; init; }

    /// <summary>Whether the failure would recur on any silo, so that the job fails without a retry.</summary>
    [Id(6)]
    public bool IsFatal { get; init; }

    /// <summary>Outputs of other tasks that could not be fetched any more.</summary>
    [Id(7)]
    public IReadOnlyList<TaskAttempt> Lost { get; init; } = [];

    /// <summary>For a write task that is ready: the result.</summary>
    [Id(8)]
    public WrittenResult? Result { get; init; }

    /// <summary>For a finished map task: warnings about the records that it read.</summary>
    [Id(10)]
    public IReadOnlyList<string>? Warnings { get; init; }
}

/// <summary>The state of a task attempt on its silo.</summary>
internal enum TaskState
{
    /// <summary>Queued or executing.</summary>
    Running,

    /// <summary>The write task's result is complete and durable under a temporary name. The task awaits permission to rename it.</summary>
    Ready,

    /// <summary>Finished; its output can be fetched.</summary>
    Done,

    /// <summary>Ended without an output.</summary>
    Failed,
}
