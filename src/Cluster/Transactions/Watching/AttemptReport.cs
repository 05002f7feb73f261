using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Watching;

/// <summary>A coordinator's report of a finished attempt.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.AttemptReport")]
internal sealed record AttemptReport(
    [property: Id(0)] TransactionId Id, [property: Id(1)] string[] Participants, [property: Id(2)] TransactionEvent[] Events);
