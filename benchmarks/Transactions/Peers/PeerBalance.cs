namespace Cluster.Benchmarks.Transactions.Peers;

/// <summary>The transactional state of <see cref="PeerAccount"/>.</summary>
[GenerateSerializer]
public sealed class PeerBalance
{
    /// <summary>The amount.</summary>
    [Id(0)]
    public long Amount { get; set; }
}
