namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// A message that a step sends. It becomes durable with the end of the step, or not at all, and then leaves until it was taken.
/// </summary>
/// <param name="Key">Its identity for ever: the receiver tells repetitions by it.</param>
/// <param name="Content">The message as the serializer writes it.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.OutboxMessage")]
internal sealed record OutboxMessage([property: Id(0)] string Key, [property: Id(1)] byte[] Content)
{
    [Id(2)]
    public MessagePurpose Purpose { get; init; }

    /// <summary>The step whose child saga the message starts or cancels.</summary>
    [Id(3)]
    public int? Step { get; init; }
}

/// <summary>Only a user's message has content. The others are described in <see cref="SagaChildren"/>.</summary>
internal enum MessagePurpose
{
    User,
    StartChild,
    CancelChild,
    ReportToParent,
}
