using System.Text.Json.Serialization;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// The replica set of a shard, changed only by compare-and-swap (Lamport, Malkhi, Zhou: Vertical Paxos and Primary-Backup Replication, PODC
/// 2009).
/// </summary>
/// <remarks>
/// A new configuration first catches up from the last active one and is activated when a quorum of its members has. Proposers act
/// under active configurations only; one that was never active can be given up, since nothing was ever decided under it.
/// </remarks>
/// <param name="Epoch">Increases with each configuration. The first is the map's founding epoch.</param>
/// <param name="Members">The replicas.</param>
/// <param name="IsActive">Whether a quorum of the members has caught up.</param>
/// <param name="SourceEpoch">The last active configuration before this one; 0 before the first.</param>
/// <param name="Sources">Its members.</param>
/// <param name="Origin">
/// The minimum time of new versions. It rises when the shard is swept, restored or restarted empty; until then it is 0.
/// </param>
/// <param name="SweepBefore">
/// Set for a sweep: registers that were deleted or had expired before this time are removed. Microseconds since 1970.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ReplicaConfiguration")]
internal sealed record ReplicaConfiguration(
    [property: Id(0)] long Epoch,
    [property: Id(1)] IReadOnlyList<ReplicaMember> Members,
    [property: Id(2)] bool IsActive,
    [property: Id(3)] long SourceEpoch,
    [property: Id(4)] IReadOnlyList<ReplicaMember> Sources,
    [property: Id(5)] long Origin = 0,
    [property: Id(20), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? SweepBefore = null)
{
    public int Quorum => QuorumOf(Members.Count);

    public static int QuorumOf(int members) => members / 2 + 1;

    public static ReplicaConfiguration First(IReadOnlyList<ReplicaMember> members) => new(1, members, false, 0, []);

    public ReplicaConfiguration Next(IReadOnlyList<ReplicaMember> members) => IsActive
        ? new ReplicaConfiguration(Epoch + 1, members, false, Epoch, Members, Origin)
        : new ReplicaConfiguration(Epoch + 1, members, false, SourceEpoch, Sources, Origin);

    /// <summary>
    /// Returns a configuration without sources, which discards the shard's data. Use it only if the quorum is permanently lost.
    /// </summary>
    public ReplicaConfiguration RestartEmpty(IReadOnlyList<ReplicaMember> members) => new(Epoch + 1, members, false, 0, [], Epoch + 1);

    /// <summary>
    /// The next configuration of an active one, which removes deleted and expired registers. Each member catches up from all members, and
    /// it is activated when all have. Until then nothing is removed, so it can be given up for <see cref="Next"/> like any other.
    /// </summary>
    public ReplicaConfiguration Sweeping(long before) =>
        Next(Members) with { Origin = Math.Max(Origin, Epoch) + 1, SweepBefore = before };

    public ReplicaConfiguration Activate() => this with { IsActive = true };
}
