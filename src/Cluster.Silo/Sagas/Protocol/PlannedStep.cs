using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>A step as far as the order of things is concerned.</summary>
/// <param name="Name">Its name, which no other step of the saga has.</param>
/// <param name="Stage">Steps of one stage run side by side, stages one after the other.</param>
/// <param name="CanCompensate">Whether there is something to do to undo it.</param>
/// <param name="IsPivot">
/// Whether the saga's fate hangs on it: it is alone in its stage, cannot be undone, and is given up only when it has surely not happened.
/// </param>
internal sealed record PlannedStep(string Name, int Stage, bool CanCompensate, bool IsPivot = false)
{
    /// <summary>Computes the due time of a wait from the user's state and the present time; null for an action.</summary>
    public Func<byte[], DateTimeOffset, DateTimeOffset>? DueAt { get; init; }

    /// <summary>Whether the step runs at the time-out of its signal. Otherwise the saga turns back.</summary>
    public bool HandlesTimeout { get; init; }

    /// <summary>Returns why the step cannot read a signal, or null if it can.</summary>
    public Func<SagaSignal, string?> CheckSignal { get; init; } = static _ => null;

    /// <summary>The kind of the child saga that the step runs, or null.</summary>
    public string? ChildKind { get; init; }
}
