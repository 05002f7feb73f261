using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Placement;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Chooses the members of each shard: its copyset on a ring of the silos, including briefly absent ones. A silo that leaves
/// hands over. One that is gone for long, or came back without its disk, is replaced where there is another silo.
/// </summary>
/// <param name="Replicas">How many silos hold each shard.</param>
/// <param name="Present">The silos that answer.</param>
/// <param name="LongAbsent">The silos that have been absent long enough to be replaced.</param>
/// <param name="KnownZones">The last known zone of each silo.</param>
/// <param name="Map">The current map; null when planning the first.</param>
internal sealed record RegisterPlanner(
    int Replicas,
    IReadOnlyList<ReplicaHostStatus> Present,
    IReadOnlySet<string> LongAbsent,
    IReadOnlyDictionary<string, string> KnownZones,
    RegisterMap? Map = null)
{
    private readonly Dictionary<string, ReplicaHostStatus> _present = Present.ToDictionary(host => host.Name, StringComparer.Ordinal);
    private readonly CopysetRing _ring = PlanRing(Present, LongAbsent, KnownZones, Map);

    /// <summary>The <see cref="RegisterMap.Ring"/> that the map should have. It stays as it is when all silos leave.</summary>
    public string[]? Ring => Present.All(host => host.IsLeaving) ? Map?.Ring : _ring.Names;

    public bool ChangesRing => !Ring.AsSpan().SequenceEqual(Map?.Ring);

    /// <summary>The zones of all silos that have one, as far as is known.</summary>
    public IReadOnlyDictionary<string, string> Zones
    {
        get
        {
            var zones = new Dictionary<string, string>(KnownZones, StringComparer.Ordinal);
            foreach (var host in Present)
            {
                if (host.Zone is { } zone)
                    zones[host.Name] = zone;
                else
                    zones.Remove(host.Name);
            }

            return zones;
        }
    }

    /// <summary>The members that a shard should have; null when it should stay as it is.</summary>
    public IReadOnlyList<ReplicaMember>? Plan(int shard, IReadOnlyList<ReplicaMember> members)
    {
        if (Present.All(host => host.IsLeaving))
            return null;

        // An absent silo keeps its place on the ring, but gets no further shards.
        var absent = members.Where(member => !_present.ContainsKey(member.Name)).ToList();
        var chosen = _ring.Choose(shard, Replicas, name => _present.ContainsKey(name) || absent.Exists(member => member.Name == name));

        // Fill any remaining slots with absent members. They may return, and do no harm meanwhile, since no other silo could take their
        // place in a quorum.
        chosen.AddRange(absent.Select(member => member.Name).Except(chosen).Take(Replicas - chosen.Count));
        var planned = chosen.ConvertAll(name => _present.TryGetValue(name, out var host)
            ? host.Member(shard)
            : members.First(member => member.Name == name));
        return planned.ToHashSet().SetEquals(members) ? null : planned;
    }

    /// <summary>All shards, first those with a member that is leaving or gone. The others move only to even out the load.</summary>
    public IEnumerable<int> ShardsByUrgency(RegisterMap map) => Enumerable.Range(0, map.Shards.Count)
        .OrderBy(shard => map.Shards[shard].Members.All(member => IsPresent(member, shard) && !_present[member.Name].IsLeaving));

    /// <summary>Whether a quorum of members is present with its original disks, so that a later configuration can catch up.</summary>
    public bool HasQuorum(int shard, IReadOnlyList<ReplicaMember> members) =>
        members.Count(member => IsPresent(member, shard)) >= ReplicaConfiguration.QuorumOf(members.Count);

    /// <summary>Whether a present member needs a new epoch, even if the members stay the same.</summary>
    public bool IsOutdated(int shard, ReplicaConfiguration configuration) =>
        configuration.Members.Any(member => IsOutdated(member, shard, configuration.Epoch));

    /// <summary>Whether outdated members leave the shard without a quorum. Reconfiguring it then blocks no further writes.</summary>
    public bool IsHalted(int shard, ReplicaConfiguration configuration) =>
        IsOutdated(shard, configuration)
        && configuration.Members.Count(member => Votes(member, shard, configuration.Epoch)) < configuration.Quorum;

    /// <summary>Whether so many members restarted without their data that a quorum is permanently lost.</summary>
    public bool IsLost(int shard, IReadOnlyList<ReplicaMember> members) =>
        members.Count > 0
            && members.Count(member => _present.ContainsKey(member.Name) && !IsPresent(member, shard)) > members.Count
                - ReplicaConfiguration.QuorumOf(members.Count);

    /// <summary>Whether a present member has not caught up with the configuration.</summary>
    public bool IsBehind(ReplicaMember member, int shard, long epoch) =>
        IsPresent(member, shard) && _present[member.Name].Complete[shard] < epoch;

    public bool HasCaughtUp(ReplicaMember member, int shard, long epoch) =>
        IsPresent(member, shard) && _present[member.Name].Complete[shard] == epoch;

    private static CopysetRing PlanRing(
        IReadOnlyList<ReplicaHostStatus> present, IReadOnlySet<string> goneForLong, IReadOnlyDictionary<string, string> zones,
        RegisterMap? map)
    {
        var waitedFor = (map?.Shards ?? []).SelectMany(configuration => configuration.Members).Select(member => member.Name)
            .Except(present.Select(host => host.Name).Concat(goneForLong));
        return new CopysetRing(present.Where(host => !host.IsLeaving).Select(host => new ReplicaCandidate(host.Name, host.Zone))
            .Concat(waitedFor.Select(name => new ReplicaCandidate(name, zones.GetValueOrDefault(name)))));
    }

    private bool Votes(ReplicaMember member, int shard, long epoch) =>
        HasCaughtUp(member, shard, epoch) && !IsOutdated(member, shard, epoch);

    private bool IsOutdated(ReplicaMember member, int shard, long epoch) =>
        IsPresent(member, shard) && _present[member.Name].Outdated[shard] >= epoch;

    private bool IsPresent(ReplicaMember member, int shard) =>
        _present.TryGetValue(member.Name, out var host) && host.IncarnationOf(shard) == member.Incarnation;
}
