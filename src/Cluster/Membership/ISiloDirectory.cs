namespace Cluster.Membership;

/// <summary>Reads membership and collects the silos' statistics. Any silo can respond; the key is ignored.</summary>
[Alias("Cluster.Membership.ISiloDirectory")]
internal interface ISiloDirectory : IGrainWithIntegerKey
{
    /// <summary>Lists the silos by name and then by start time, optionally including dead ones.</summary>
    [Idempotent, Alias("ListAsync")]
    Task<IReadOnlyList<SiloInfo>> ListAsync(bool includeDead, CancellationToken cancellationToken);

    /// <summary>Asks a silo to hand over its replicas, and returns how many shards still need it.</summary>
    [Idempotent, Alias("Leave")]
    Task<int> LeaveAsync(string silo, CancellationToken cancellationToken);
}
