using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Counts the replicas that vote, and explains why shards have too few.</summary>
/// <param name="configurations">The configuration of each shard.</param>
/// <param name="silos">The silos that answer.</param>
internal sealed class VoteCount(IReadOnlyList<ReplicaConfiguration> configurations, IReadOnlyList<ReplicaHostStatus> silos)
{
    public bool HasQuorum(int shard) =>
        configurations[shard] is { IsActive: true } active && silos.Count(silo => silo.Votes(shard, active)) >= active.Quorum;

    /// <summary>Whether all replicas of a silo vote and need no sweep.</summary>
    public bool IsSettled(string name)
    {
        if (silos.FirstOrDefault(silo => silo.Name == name) is not { ShardsToSweep: { } untidy, IsLeaving: false } status)
            return false;
        return configurations.Index()
            .Where(shard => shard.Item.Members.Any(member => member.Name == name))
            .All(shard => shard.Item.IsActive && status.Votes(shard.Index, shard.Item) && !untidy.Contains(shard.Index));
    }

    /// <summary>Names the silos that these shards lack.</summary>
    public string Explain(IReadOnlyCollection<int> shards)
    {
        var causes = shards.SelectMany(shard => Holders(shard).Select(member => Cause(shard, member))).OfType<string>()
            .Distinct().Order(StringComparer.Ordinal).DefaultIfEmpty("their new configuration is not active yet");
        return $"No quorum for {shards.Count} of {configurations.Count} register shards: {string.Join(", ", causes)}. "
            + (ExplainLostDisks(shards) ?? "See /health on each silo.");
    }

    /// <summary>Names a full disk among a shard's holders, or returns null.</summary>
    public string? FindFullDisk(int shard) =>
        Holders(shard).Select(Find).FirstOrDefault(silo => silo is { IsDiskFull: true }) is { } full
            ? RegisterSpace.FullText(full.Name)
            : null;

    /// <summary>The remedy if lost disks keep some of these shards from repairing themselves; otherwise null.</summary>
    public string? ExplainLostDisks(IEnumerable<int> shards)
    {
        var names = shards.Where(shard => !RegisterShards.IsInMemory(shard) && !CanCatchUp(shard))
            .SelectMany(shard => Holders(shard).Where(member => Find(member) is { } silo && silo.Member(shard) != member))
            .Select(member => member.Name).Distinct().Order(StringComparer.Ordinal).ToList();
        return names.Count == 0 ? null : $"The registers on {string.Join(", ", names)} are gone (a lost disk, or another folder). "
            + "Start all silos with their own folders. If that is impossible, restore a backup, or accept the loss with 'cluster recover'.";
    }

    /// <summary>The replicas that have the shard's data. Until a configuration is active, those are its sources.</summary>
    private IReadOnlyList<ReplicaMember> Holders(int shard) =>
        configurations[shard] is { IsActive: false, Sources: [_, ..] sources } ? sources : configurations[shard].Members;

    private bool CanCatchUp(int shard) =>
        Holders(shard).Count(member => Find(member)?.Member(shard) == member) >= ReplicaConfiguration.QuorumOf(Holders(shard).Count);

    private ReplicaHostStatus? Find(ReplicaMember member) => silos.FirstOrDefault(silo => silo.Name == member.Name);

    private string? Cause(int shard, ReplicaMember member) =>
        Find(member) is not { } silo ? $"{member.Name} does not answer"
        : silo.Votes(shard, configurations[shard]) ? null
        : DescribeNonVoter(silo);

    private static string DescribeNonVoter(ReplicaHostStatus silo) =>
        silo.IsDiskFull ? $"the disk of {silo.Name} is full" : $"{silo.Name} does not vote";
}
