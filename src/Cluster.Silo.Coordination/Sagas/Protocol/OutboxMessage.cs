namespace Cluster.Silo.Sagas.Protocol;

/// <summary>A message that is stored atomically with the completion of its step, and redelivered until it is accepted.</summary>
/// <param name="Key">The message's stable ID, which the receiver uses to detect duplicates.</param>
/// <param name="Content">The serialized message.</param>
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
