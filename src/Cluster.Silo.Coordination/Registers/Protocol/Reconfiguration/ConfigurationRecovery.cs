namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Recovers a shard's lost configuration record from the newest copy on a silo. The copy may be older than the lost record, so it is usable
/// only if nothing can have been decided under a later configuration.
/// </summary>
/// <remarks>
/// Before a configuration is activated, a quorum of its sources is sealed against earlier epochs. So if a quorum of them responds and knows
/// no later epoch, no later configuration was activated.
/// </remarks>
internal static class ConfigurationRecovery
{
    /// <summary>The number of epochs to skip, because absent silos may know epochs that no other silo has seen.</summary>
    public const long Ahead = 1000;

    /// <summary>Returns the next configuration, whose members must catch up first; null if too few replicas responded.</summary>
    /// <param name="kept">The newest configuration that a silo has kept.</param>
    /// <param name="found">
    /// The replicas that responded. Query them after the record is known to be lost, because earlier responses may be stale.
    /// </param>
    /// <param name="isEverySiloHere">Whether no other silo can have a replica of the shard.</param>
    /// <param name="isInMemory">Whether a replica loses its data when it restarts.</param>
    public static ReplicaConfiguration? TryContinue(
        ReplicaConfiguration kept, IReadOnlyCollection<FoundReplica> found, bool isEverySiloHere, bool isInMemory)
    {
        var last = found.Select(replica => replica.Epoch).Append(kept.Epoch).Max();
        var continued = TryFindNewest(kept, found, isEverySiloHere);
        var holders = kept.IsActive || kept.SourceEpoch == 0 ? kept.Members : kept.Sources;
        if (continued is null && isInMemory && IsLost(holders, found))
            continued = kept;
        return continued is null ? null : continued.Next(continued.Members) with { Epoch = last + Ahead };
    }

    private static ReplicaConfiguration? TryFindNewest(
        ReplicaConfiguration kept, IReadOnlyCollection<FoundReplica> found, bool isEverySiloHere)
    {
        if (kept.IsActive)
            return IsLatest(kept.Members) ? kept : null;

        // The first configuration has no sources, so replacing it would not have sealed any replica.
        if (kept.SourceEpoch == 0 ? !isEverySiloHere || found.Any(replica => replica.Epoch > kept.Epoch) : !IsLatest(kept.Sources))
            return null;

        var behind = found.Count(replica => kept.Members.Contains(replica.Member) && replica.Complete < kept.Epoch);
        if (behind > kept.Members.Count - kept.Quorum)
            return kept;

        // The lost record may have marked it active, and a member that could tell may never return. Assuming so is safe either way:
        // one member of any quorum has caught up, so it has all that the sources decided.
        return IsLatest(kept.Members) ? kept.Activate() : null;

        bool IsLatest(IReadOnlyList<ReplicaMember> quorumOf) =>
            found.Count(replica => quorumOf.Contains(replica.Member) && replica.Epoch <= kept.Epoch) >= ReplicaConfiguration.QuorumOf(
                quorumOf.Count);
    }

    /// <summary>Whether so many members restarted without their data that a quorum is permanently lost.</summary>
    private static bool IsLost(IReadOnlyList<ReplicaMember> members, IReadOnlyCollection<FoundReplica> found) =>
        found.Count(replica => members.Any(member => member.Name == replica.Member.Name && member != replica.Member)) > members.Count
            - ReplicaConfiguration.QuorumOf(members.Count);
}
