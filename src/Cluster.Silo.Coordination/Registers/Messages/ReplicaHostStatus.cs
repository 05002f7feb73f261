using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Messages;

/// <summary>The status that a silo reports to the master.</summary>
/// <param name="Name">Its stable name.</param>
/// <param name="Incarnation">The identity of its disk.</param>
/// <param name="Memory">The identity of its process, for shards that are kept in memory.</param>
/// <param name="Zone">Its failure domain, if known.</param>
/// <param name="IsLeaving">Whether it wants its replicas taken over.</param>
/// <param name="Epochs">For each shard the epoch that its replica knows; 0 for none.</param>
/// <param name="Complete">For each shard the epoch that its replica has caught up with.</param>
/// <param name="Outdated">For each shard the last epoch in which its replica may not vote.</param>
/// <param name="Voting">For each shard the epoch in which its replica accepts writes, or 0.</param>
/// <param name="IsVacant">Whether it definitely holds no register of any kind.</param>
/// <param name="Identity">The identity of the map that it has kept; null when there is none.</param>
/// <param name="Revision">The revision of that map; 0 when there is none.</param>
/// <param name="Neighbours">Other silos that have written logs next to its own. Reported only while it has no map.</param>
/// <param name="ShardsToSweep">The shards whose replicas are worth a sweep; null while its disk is full.</param>
/// <param name="IsDiskFull">Whether its log has no room.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaHostStatus")]
internal sealed record ReplicaHostStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] ulong Incarnation,
    [property: Id(2)] ulong Memory,
    [property: Id(3)] string? Zone,
    [property: Id(4)] bool IsLeaving,
    [property: Id(5)] long[] Epochs,
    [property: Id(6)] long[] Complete,
    [property: Id(7)] long[] Outdated,
    [property: Id(8)] long[] Voting,
    [property: Id(9)] bool IsVacant = false,
    [property: Id(10)] MapIdentity? Identity = null,
    [property: Id(11)] long Revision = 0,
    [property: Id(12)] string[]? Neighbours = null,
    [property: Id(13)] int[]? ShardsToSweep = null,
    [property: Id(14)] bool IsDiskFull = false)
{
    /// <summary>The identity of the storage that holds its replica of a shard.</summary>
    public ulong IncarnationOf(int shard) => RegisterShards.IsInMemory(shard) ? Memory : Incarnation;

    /// <summary>Its replica of a shard as a member of a configuration.</summary>
    public ReplicaMember Member(int shard) => new(Name, IncarnationOf(shard));

    /// <summary>Whether its replica of a shard counts toward a quorum of the configuration.</summary>
    public bool Votes(int shard, ReplicaConfiguration configuration) => configuration.Members.Contains(Member(shard))
        && Voting[shard] == configuration.Epoch
        && Outdated[shard] < configuration.Epoch;
}
