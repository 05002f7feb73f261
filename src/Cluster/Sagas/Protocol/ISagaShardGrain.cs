using Orleans.Concurrency;

namespace Cluster.Sagas;

/// <summary>One shard of the saga index. The keys are 0 to <see cref="SagaShards.Count"/> - 1.</summary>
[Alias("Cluster.Sagas.ISagaShardGrain")]
internal interface ISagaShardGrain : IGrainWithIntegerKey
{
    /// <summary>Durably records sagas as unsettled or settled. A settled saga stays settled.</summary>
    [Alias("RecordAll"), Idempotent]
    Task RecordAsync(SagaEntry[] entries, CancellationToken cancellationToken);

    /// <summary>Records those of some sagas that the index lacks, and resumes them.</summary>
    [Alias("Recover"), Idempotent]
    Task RecoverAsync(string[] sagaIds, CancellationToken cancellationToken);

    /// <summary>Makes all silos that respond send their waiting entries, to all shards.</summary>
    [Alias("Flush"), Idempotent]
    Task FlushAsync(CancellationToken cancellationToken);

    /// <summary>Lists the shard's sagas, unsettled ones first. Each group is newest first.</summary>
    [Alias("List"), Idempotent]
    Task<IReadOnlyList<SagaEntry>> ListAsync(int limit, CancellationToken cancellationToken);

    /// <summary>Searches the shard. An exact ID match comes first, then unfinished sagas. Each group is newest first.</summary>
    [Alias("Find"), Idempotent]
    Task<SagaShardList> FindAsync(SagaFilter filter, int limit, CancellationToken cancellationToken);

    /// <summary>Reports an unsettled saga's status, for searches. The report may be lost, so the saga repeats it at each check.</summary>
    [Alias("Note"), OneWay]
    Task NoteAsync(string sagaId, SagaState state, bool needsAttention);

    /// <summary>Ensures that every unsettled saga has a driver. Returns immediately, and retries failures in the background.</summary>
    [Alias("Check"), Idempotent, ResponseTimeout("00:00:05")]
    Task CheckAsync(CancellationToken cancellationToken);

    /// <summary>Deletes those of the given sagas that have settled and match the filter. Returns their number.</summary>
    [Alias("Purge"), ResponseTimeout("00:02:00")]
    Task<int> PurgeAsync(string[] sagaIds, SagaFilter filter, CancellationToken cancellationToken);

    /// <summary>The kinds of sagas that at least one silo can run.</summary>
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

    public bool IsPurged => Id[0] == '/';

    /// <summary>An entry that only holds the place of this one. No saga can have its ID.</summary>
    public SagaEntry Purged() => this with { Id = $"/{Guid.NewGuid():N}" };
}

/// <summary>The search results of one shard.</summary>
/// <param name="Entries">The sorted matches, up to the limit.</param>
/// <param name="Total">The total number of matches.</param>
/// <param name="EndedSince">See <see cref="SagaList.EndedSince"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaShardList")]
internal sealed record SagaShardList(
    [property: Id(0)] IReadOnlyList<SagaEntry> Entries, [property: Id(1)] int Total, [property: Id(2)] DateTimeOffset? EndedSince);
