namespace Cluster.Silo.Data.Messages;

/// <summary>A driver's instructions to a silo. Applying them is idempotent.</summary>
/// <param name="Start">Attempts to start.</param>
/// <param name="Outputs">Outputs that tasks on the silo fetch; a later one of a task replaces an earlier one.</param>
/// <param name="Stop">Attempts to stop, discarding their outputs.</param>
/// <param name="Commit">The attempt of the write task that may give its file the final name.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.Orders")]
internal sealed record Orders(
    [property: Id(0)] IReadOnlyList<TaskAttempt> Start,
    [property: Id(1)] IReadOnlyList<TaskOutput> Outputs,
    [property: Id(2)] IReadOnlyList<TaskAttempt> Stop,
    [property: Id(3)] TaskAttempt? Commit);

/// <summary>The location of a finished attempt's output.</summary>
/// <param name="Attempt">The attempt.</param>
/// <param name="Host">
/// The silo, in the format of <see cref="Orleans.Runtime.SiloAddress.ToParsableString"/>. It includes the generation, so it never matches a
/// later incarnation.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TaskOutput")]
internal readonly record struct TaskOutput([property: Id(0)] TaskAttempt Attempt, [property: Id(1)] string Host);
