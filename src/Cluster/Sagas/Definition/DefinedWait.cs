using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>What a delay, or a wait for a signal, waits for.</summary>
internal sealed record DefinedWait
{
    /// <summary>The due time of a wait without a time-out.</summary>
    public static readonly DateTimeOffset Never = DateTimeOffset.MaxValue;

    public required SagaStepKind Kind { get; init; }

    /// <summary>Computes the due time from the saga's state and the time at which the wait begins. Runs the user's code.</summary>
    public required Func<byte[], Serializer, DateTimeOffset, DateTimeOffset> DueAt { get; init; }

    /// <summary>Whether the step's own body runs at the time-out of a signal. Otherwise the saga turns back.</summary>
    public bool HandlesTimeout { get; init; }

    /// <summary>Reads a signal's payload, and returns the body that applies it. Throws when the payload has the wrong shape.</summary>
    public Func<SagaSignal, StepBody>? Receive { get; init; }

    /// <summary>A payload as JSON, to be filled in; null for a signal without one.</summary>
    public string? PayloadExample { get; init; }
}
