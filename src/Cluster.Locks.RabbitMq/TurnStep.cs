namespace Cluster.Locks.RabbitMq;

/// <summary>The broker operations that the state machine requests next.</summary>
internal readonly record struct TurnStep
{
    public static TurnStep None { get; }

    /// <summary>A message to publish. For a token, call <see cref="TokenTurn.Confirmed"/> once the broker confirms it.</summary>
    public TurnMessage? Publish { get; init; }

    /// <summary>Deliveries to acknowledge.</summary>
    public IReadOnlyList<ulong>? Acknowledge { get; init; }

    /// <summary>A delivery to requeue. The broker redelivers it to the active consumer.</summary>
    public ulong? Return { get; init; }

    /// <summary>The timestamp of an answered <see cref="TokenTurn.Ask"/>. This consumer was still active at that time.</summary>
    public long? AnswersAskOf { get; init; }
}
