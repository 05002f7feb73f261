namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// Continues a shard when the record of its configuration is lost, from the newest configuration that a silo has kept. That one may be
/// older than the lost record: it is good only if nothing can have been decided under a later one.
/// </summary>
/// <remarks>
/// Before a configuration is activated, a quorum of the members that it catches up from refuse earlier epochs. So where a quorum of them is
/// there and knows no later epoch, none was activated.
/// </remarks>
internal static class ConfigurationRecovery
{
    /// <summary>The shard continues so many epochs later: silos that are away may know some that nobody else has heard of.</summary>
    public const long Ahead = 1000;

    /// <summary>The configuration to go on with, whose members catch up first; null when too few replicas are there to tell.</summary>
    /// <param name="kept">The newest configuration that a silo has kept.</param>
    /// <param name="found">
    /// The replicas that are there. They have to be asked when the record is known to be lost: what they said before may be out of date.
    /// </param>
    /// <param name="isEverySiloHere">Whether no other silo can have a replica of the shard.</param>
    /// <param name="isInMemory">Whether a replica that was restarted has lost all.</param>
    public static ReplicaConfiguration? TryContinue(
        ReplicaConfiguration kept, IReadOnlyCollection<FoundReplica> found, bool isEverySiloHere, bool isInMemory)
    {
        var last = found.Select(replica => replica.Epoch).Append(kept.Epoch).Max();
        var continued = TryFindNewest(kept, found, isEverySiloHere);
        if (continued is null && isInMemory && IsLost(kept.IsActive || kept.SourceEpoch == 0 ? kept.Members : kept.Sources, found))
            continued = kept;
        return continued is null ? null : continued.Next(continued.Members) with { Epoch = last + Ahead };
    }

    private static ReplicaConfiguration? TryFindNewest(
        ReplicaConfiguration kept, IReadOnlyCollection<FoundReplica> found, bool isEverySiloHere)
    {
        if (kept.IsActive)
            return IsLatest(kept.Members) ? kept : null;

        // The first configuration has nothing to catch up from, so nobody was sealed when it was given up for another.
        if (kept.SourceEpoch == 0 ? !isEverySiloHere || found.Any(replica => replica.Epoch > kept.Epoch) : !IsLatest(kept.Sources))
            return null;

        // The lost record may have called it active.
        var members = found.Where(replica => kept.Members.Contains(replica.Member)).ToList();
        if (members.Count(replica => replica.Complete == kept.Epoch && replica.Epoch == kept.Epoch) >= kept.Quorum)
            return kept.Activate();
        return members.Count(replica => replica.Complete < kept.Epoch) > kept.Members.Count - kept.Quorum ? kept : null;

        bool IsLatest(IReadOnlyList<ReplicaMember> quorumOf) =>
            found.Count(replica => quorumOf.Contains(replica.Member) && replica.Epoch <= kept.Epoch) >= ReplicaConfiguration.QuorumOf(
                quorumOf.Count);
    }

    /// <summary>Whether so many have come back with nothing that no majority will ever be there again.</summary>
    private static bool IsLost(IReadOnlyList<ReplicaMember> members, IReadOnlyCollection<FoundReplica> found) =>
        found.Count(replica => members.Any(member => member.Name == replica.Member.Name && member != replica.Member)) > members.Count
            - ReplicaConfiguration.QuorumOf(members.Count);
}
