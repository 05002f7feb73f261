using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Decides what becomes of the record of the map when it is gone, is older than what silos know, or is not the map that their registers
/// belong to. What was acknowledged must never read as absent, whichever silos answer first: docs/decisions/0032 has the cases.
/// </summary>
/// <param name="record">The record; null when the store has none.</param>
/// <param name="present">The silos that have answered since the record was read.</param>
/// <param name="kept">Of each map that they know, the newest copy.</param>
/// <param name="missing">Other silos that may hold registers.</param>
/// <param name="givenUp">Silos for which nobody waits when they are away.</param>
internal sealed class MapSettlement(
    RegisterMap? record, IReadOnlyList<ReplicaHostStatus> present, IReadOnlyList<RegisterMap> kept, IReadOnlyCollection<string> missing,
    IReadOnlyCollection<string> givenUp)
{
    /// <summary>Whether there is anything to decide.</summary>
    /// <param name="record">The record, read after the silos had answered.</param>
    /// <param name="present">The silos that answered.</param>
    public static bool IsNeeded(RegisterMap? record, IReadOnlyList<ReplicaHostStatus> present) =>
        record is null || record.IsDisputed
            || present.Any(silo => !IsFor(silo, record) || (silo.Identity == record.Identity && silo.Revision > record.Revision));

    /// <summary>Whether a silo can take part in a map.</summary>
    public static bool IsFor(ReplicaHostStatus silo, RegisterMap map) =>
        map.IsFor(silo.IsVacant, silo.Identity, silo.Epochs.Take(RegisterShards.Durable));

    /// <summary>The remedy where other silos hold copies of the same registers.</summary>
    public static string StartOthers(RegisterMap? map) =>
        map is null ? "Start the other silos that hold them" : $"Start the other silos that hold them ({Join(map.MemberNames)})";

    public MapVerdict Settle()
    {
        if (record is null)
            return SettleWithoutRecord();
        if (record.IsDisputed)
            return SettleDispute(record);
        if (kept.FirstOrDefault(map => map.Identity == record.Identity && map.Revision > record.Revision) is { } newer)
            return Continue(newer);

        // A map without registers gives way even to a minority of another one's silos. A map with registers gives way to none that can't be
        // read: a stray disk must not stop a cluster.
        var rivals = present.Where(silo => !IsFor(silo, record)).Select(silo => silo.Name).ToList();
        return rivals.Count > 0
            && (!record.MemberNames.Any(name => MayHold(name, record))
                || Held.Any(map => map.Identity != record.Identity && TryContinue(map) is not null))
            ? MapVerdict.Store(record.Dispute(rivals))
            : MapVerdict.Serve;
    }

    /// <summary>The maps to which registers of the silos belong.</summary>
    private List<RegisterMap> Held => [.. kept.Where(map => present.Any(silo => HoldsRegisters(silo) && IsFor(silo, map)))];

    private static bool HoldsRegisters(ReplicaHostStatus silo) =>
        !silo.IsVacant && silo.Epochs.Take(RegisterShards.Durable).Any(epoch => epoch > 0);

    private MapVerdict SettleWithoutRecord()
    {
        var held = Held;
        if (held.Count == 0)
        {
            if (present.Any(HoldsRegisters))
                return NoCopy(present.Where(HoldsRegisters).Select(silo => silo.Name));

            // A majority of a map's members speaks for the others.
            var newest = kept.MaxBy(map => map.Revision);
            var strangers = missing.Except(newest?.MemberNames ?? [], StringComparer.Ordinal).ToList();
            if (strangers.Count > 0)
            {
                return MapVerdict.Wait(
                    $"The cluster has no record of which silos hold which registers, and {Join(strangers)} may hold some. Start them; "
                        + $"if they hold none, or are gone for good, set Cluster:Registers:GivenUp to {Join(strangers)}.",
                    isLasting: false);
            }

            return newest is null ? MapVerdict.Found : Continue(newest);
        }

        return held.Count == 1 ? Continue(held[0]) : Conflict(held.Select(HoldersOf));
    }

    private MapVerdict SettleDispute(RegisterMap disputed)
    {
        var rivals = disputed.Rivals.Concat(present.Where(silo => !IsFor(silo, disputed)).Select(silo => silo.Name))
            .Distinct(StringComparer.Ordinal)
            .Where(name => Find(name) is { } rival ? !IsFor(rival, disputed) : !givenUp.Contains(name)).ToList();
        if (rivals.Count == 0)
            return MapVerdict.Store(disputed.Settle());

        var users = disputed.MemberNames.Where(name => MayHold(name, disputed)).ToList();
        if (users.Count > 0 && users.TrueForAll(name => Find(name) is null))
        {
            return MapVerdict.Wait(
                $"{Join(rivals)} hold registers of a map whose record was lost, and {Join(users)} may hold registers of the one that took "
                    + $"its place. Start {Join(users)}; if they are gone for good, set Cluster:Registers:GivenUp to {Join(users)}.",
                isLasting: false);
        }

        if (users.Count > 0)
            return Conflict([users, rivals]);
        if (!IsSealed(disputed))
            return MapVerdict.Wait("It is being settled which map of registers holds.", isLasting: false);

        var others = Held.FindAll(map => map.Identity != disputed.Identity);
        return others.Count switch
        {
            0 => NoCopy(rivals),
            1 => Continue(others[0]),
            _ => Conflict(others.Select(HoldersOf)),
        };
    }

    private ReplicaHostStatus? Find(string name) => present.FirstOrDefault(silo => silo.Name == name);

    private List<string> HoldersOf(RegisterMap map) =>
        [.. present.Where(silo => HoldsRegisters(silo) && IsFor(silo, map)).Select(silo => silo.Name)];

    /// <summary>
    /// Whether a member of a map may hold a register of it: not if it says so, has lost the disk that it was a member with, or is given up.
    /// </summary>
    private bool MayHold(string name, RegisterMap map) =>
        Find(name) is { } silo ? !silo.IsVacant && IsFor(silo, map) && IsMember(silo, map) : !givenUp.Contains(name);

    private static bool IsMember(ReplicaHostStatus silo, RegisterMap map) =>
        map.Shards.Where((_, shard) => !RegisterShards.IsInMemory(shard)).Any(configuration =>
            configuration.Members.Concat(configuration.Sources)
                .Any(member => member.Name == silo.Name && member.Incarnation == silo.Incarnation));

    /// <summary>Whether the members refuse what they served before the dispute, so that what they say of themselves stays true.</summary>
    private bool IsSealed(RegisterMap map) => present.Where(silo => IsFor(silo, map)).All(silo => !map.Shards
        .Where((configuration, shard) => configuration.Members.Contains(silo.Member(shard)) && silo.Epochs[shard] < configuration.Epoch)
        .Any());

    private MapVerdict Continue(RegisterMap map)
    {
        if (TryContinue(map) is { } continued)
            return MapVerdict.Store(continued);
        var away = map.MemberNames.Except(present.Select(silo => silo.Name), StringComparer.Ordinal).ToList();
        return MapVerdict.Wait(
            $"The record of which silos hold which registers was lost. "
                + $"It is restored from the silos' copies when a majority of the replicas of each register is there: start {Join(away)}.",
            isLasting: false);
    }

    private RegisterMap? TryContinue(RegisterMap map)
    {
        var shards = new List<ReplicaConfiguration>();
        foreach (var configuration in map.Shards)
        {
            var shard = shards.Count;
            var found = present.Select(silo => new FoundReplica(silo.Member(shard), silo.Epochs[shard], silo.Complete[shard])).ToList();
            if (ConfigurationRecovery.TryContinue(
                configuration, found, isEverySiloHere: missing.Count == 0, RegisterShards.IsInMemory(shard)) is not { } continued)
                return null;
            shards.Add(continued);
        }

        // Above all that silos have seen, so that each of them takes it.
        var revision = present.Select(silo => silo.Revision).Append(map.Revision).Append(record?.Revision ?? 0).Max()
            + ConfigurationRecovery.Ahead;
        return (map with { Revision = revision, Shards = shards }).Undisputed();
    }

    private static MapVerdict NoCopy(IEnumerable<string> holders) => MapVerdict.Wait(
        $"{Join(holders)} have registers on their disks, but the record of which silos hold which is gone, and they have no copy of it. "
            + $"Restore the database of the grain storage named Default; "
            + $"or, to give the registers up, stop the silos, delete their register folders and start them again.",
        isLasting: true);

    private static MapVerdict Conflict(IEnumerable<IEnumerable<string>> holders) => MapVerdict.Wait(
        $"These silos hold registers of different maps, since the record of one was lost: {string.Join("; ", holders.Select(Join))}. "
            + $"Decide whose registers to give up, stop these silos, delete their register folders and start them again.",
        isLasting: true);

    private static string Join(IEnumerable<string> names) => string.Join(", ", names);
}
