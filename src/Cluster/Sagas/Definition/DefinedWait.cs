using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>Defines a delay, or a wait for a signal or a child saga.</summary>
internal sealed record DefinedWait
{
    /// <summary>The due time of a wait without a timeout.</summary>
    public static readonly DateTimeOffset Never = DateTimeOffset.MaxValue;

    public required SagaStepKind Kind { get; init; }

    /// <summary>Computes the due time from the saga's state and the time at which the wait begins. Runs the user's code.</summary>
    public required Func<byte[], Serializer, DateTimeOffset, DateTimeOffset> DueAt { get; init; }

    /// <summary>Whether the step's body runs when its wait for a signal times out. Otherwise the saga rolls back.</summary>
    public bool HandlesTimeout { get; init; }

    /// <summary>Reads a signal's payload, and returns the body that applies it. Throws when the payload has the wrong shape.</summary>
    public Func<SagaSignal, StepBody>? Receive { get; init; }

    /// <summary>A JSON template for the payload, or null if the signal has no payload.</summary>
    public string? PayloadExample { get; init; }
}
