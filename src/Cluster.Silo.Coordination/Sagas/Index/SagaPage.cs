using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>One page of a shard's index, stored in one register.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaPage")]
internal sealed record SagaPage([property: Id(0)] Guid Stamp, [property: Id(1)] IReadOnlyList<SagaEntry> Entries);
