using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>The properties of a step that the driver needs to schedule it.</summary>
/// <param name="Name">The name, which is unique within the saga.</param>
/// <param name="Stage">Stages run in sequence, and the steps of one stage run in parallel.</param>
/// <param name="CanCompensate">Whether the step has a compensation.</param>
/// <param name="IsPivot">
/// Whether the step is the pivot. The pivot is alone in its stage, cannot be undone, and is abandoned only if it certainly had no effect.
/// </param>
internal sealed record PlannedStep(string Name, int Stage, bool CanCompensate, bool IsPivot = false)
{
    /// <summary>Computes the due time of a wait from the user's state and the present time; null for an action.</summary>
    public Func<byte[], DateTimeOffset, DateTimeOffset>? DueAt { get; init; }

    /// <summary>Whether the step runs when its wait for a signal times out. Otherwise the saga rolls back.</summary>
    public bool HandlesTimeout { get; init; }

    /// <summary>Returns why the step cannot read a signal, or null if it can.</summary>
    public Func<SagaSignal, string?> CheckSignal { get; init; } = static _ => null;

    /// <summary>The kind of the child saga that the step runs, or null.</summary>
    public string? ChildKind { get; init; }
}
