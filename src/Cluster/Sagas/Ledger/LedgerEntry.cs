namespace Cluster.Sagas;

/// <summary>A ledger's record of one step.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.LedgerEntry")]
internal readonly record struct LedgerEntry([property: Id(0)] LedgerMark Mark, [property: Id(1)] DateTimeOffset At);
