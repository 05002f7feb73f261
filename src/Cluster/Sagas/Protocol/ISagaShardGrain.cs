using Orleans.Concurrency;

namespace Cluster.Sagas;

/// <summary>The index of a part of all sagas; keys 0 to <see cref="SagaShards.Count"/> - 1.</summary>
[Alias("Cluster.Sagas.ISagaShardGrain")]
internal interface ISagaShardGrain : IGrainWithIntegerKey
{
    /// <summary>Lists a saga, durably: as unsettled, or as ended. One that has ended stays so.</summary>
    [Alias("Record"), Idempotent]
    Task RecordAsync(SagaEntry entry, CancellationToken cancellationToken);

    /// <summary>The newest sagas first.</summary>
    [Alias("List"), Idempotent]
    Task<IReadOnlyList<SagaEntry>> ListAsync(int limit, CancellationToken cancellationToken);

    /// <summary>
    /// Looks through the shard's sagas. The newest of those found come first; before them those that have not ended, and before all the one
    /// whose identity is just what was searched.
    /// </summary>
    [Alias("Find"), Idempotent]
    Task<SagaShardList> FindAsync(SagaFilter filter, int limit, CancellationToken cancellationToken);

    /// <summary>
    /// How a saga stands that has not settled, for who looks for it. Not durable, and may get lost: the saga tells it again when it is
    /// checked.
    /// </summary>
    [Alias("Note"), OneWay]
    Task NoteAsync(string sagaId, SagaState state, bool needsAttention);

    /// <summary>Sees to it that every saga that has not ended is driven. Returns at once; what cannot be reached is tried again.</summary>
    [Alias("Check"), Idempotent, ResponseTimeout("00:00:05")]
    Task CheckAsync(CancellationToken cancellationToken);

    /// <summary>The kinds of sagas that the silo of this grain can run.</summary>
    [Alias("Kinds"), Idempotent]
    Task<IReadOnlyList<SagaKind>> ListKindsAsync(CancellationToken cancellationToken);
}

/// <summary>A saga as the index lists it.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaEntry")]
internal sealed record SagaEntry(
    [property: Id(0)] string Id,
    [property: Id(1)] string Kind,
    [property: Id(2)] int Version,
    [property: Id(3)] SagaState State,
    [property: Id(4)] DateTimeOffset StartedAt,
    [property: Id(5)] DateTimeOffset? EndedAt,
    [property: Id(6)] bool IsSettled)
{
    public SagaStatus Status => new(Id, Kind, Version, State, null, null, StartedAt, EndedAt, null, [], 0, [], null);
}

/// <summary>What one shard of the index found.</summary>
/// <param name="Entries">The first of them, in the order of lists.</param>
/// <param name="Total">How many there are.</param>
/// <param name="EndedSince">See <see cref="SagaList.EndedSince"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaShardList")]
internal sealed record SagaShardList(
    [property: Id(0)] IReadOnlyList<SagaEntry> Entries, [property: Id(1)] int Total, [property: Id(2)] DateTimeOffset? EndedSince);
