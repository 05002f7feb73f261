namespace Cluster.Sagas;

/// <summary>What one shard of the index found.</summary>
/// <param name="Entries">The first of them, in the order of lists.</param>
/// <param name="Total">How many there are.</param>
/// <param name="EndedSince">See <see cref="SagaList.EndedSince"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaShardList")]
internal sealed record SagaShardList([property: Id(0)] IReadOnlyList<SagaEntry> Entries, [property: Id(1)] int Total, [property: Id(2)] DateTimeOffset? EndedSince);
