using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Decides how to recover when the stored map is missing, is older than the silos' copies, or does not match their registers. An
/// acknowledged write must never read as absent, whichever silos respond first. docs/decisions/0032 lists the cases.
/// </summary>
/// <param name="record">The record; null when the store has none.</param>
/// <param name="present">The silos that have answered since the record was read.</param>
/// <param name="kept">The newest copy of each map that those silos know.</param>
/// <param name="missing">Other silos that may hold registers.</param>
/// <param name="givenUp">Silos that are not waited for if they are absent.</param>
internal sealed class MapSettlement(
    RegisterMap? record, IReadOnlyList<ReplicaHostStatus> present, IReadOnlyList<RegisterMap> kept, IReadOnlyCollection<string> missing,
    IReadOnlyCollection<string> givenUp)
{
    /// <summary>Whether there is anything to decide.</summary>
    /// <param name="record">The record, read after the silos had answered.</param>
    /// <param name="present">The silos that answered.</param>
    public static bool IsNeeded(RegisterMap? record, IReadOnlyList<ReplicaHostStatus> present) =>
        record is null || record.IsDisputed || present.Any(silo => Contradicts(silo, record));

    private static bool Contradicts(ReplicaHostStatus silo, RegisterMap record) =>
        !IsFor(silo, record) || (silo.Identity == record.Identity && silo.Revision > record.Revision);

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

        // An empty map is disputed even by a minority of another map's silos. A map with registers is disputed only by a recoverable map,
        // because a stray disk must not stop the cluster.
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

            // A quorum of a map's members is sufficient, so wait here only for non-members.
            var newest = kept.MaxBy(map => map.Revision);
            var strangers = missing.Except(newest?.MemberNames ?? [], StringComparer.Ordinal).ToList();
            if (strangers.Count > 0)
            {
                return MapVerdict.Wait(
                    $"The cluster has no record of which silos hold which registers, and {Join(strangers)} may hold some. Start them; "
                        + $"if they hold none, or are permanently gone, set Cluster:Registers:GivenUp to {Join(strangers)}.",
                    isLasting: false);
            }

            return newest is null ? MapVerdict.Create : Continue(newest);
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
                    + $"its place. Start {Join(users)}; if they are permanently gone, set Cluster:Registers:GivenUp to {Join(users)}.",
                isLasting: false);
        }

        if (users.Count > 0)
            return Conflict([users, rivals]);
        if (!IsSealed(disputed))
            return MapVerdict.Wait("The silos are determining which register map is valid.", isLasting: false);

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
    /// Whether a member may hold registers of the map. False if it reports none, has lost its original disk, or was declared lost.
    /// </summary>
    private bool MayHold(string name, RegisterMap map)
    {
        if (Find(name) is not { } silo)
            return !givenUp.Contains(name);
        return !silo.IsVacant && IsFor(silo, map) && IsMember(silo, map);
    }

    private static bool IsMember(ReplicaHostStatus silo, RegisterMap map) =>
        map.Shards.Where((_, shard) => !RegisterShards.IsInMemory(shard)).Any(configuration =>
            configuration.Members.Concat(configuration.Sources)
                .Any(member => member.Name == silo.Name && member.Incarnation == silo.Incarnation));

    /// <summary>Whether the members reject the epochs from before the dispute, so that their reported status stays valid.</summary>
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
                + $"It is restored from the silos' copies when a majority of each register's replicas is available: start {Join(away)}.",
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
            {
                return null;
            }
            shards.Add(continued);
        }

        // Exceed every revision that a silo has seen, so that all silos accept the map.
        var revision = present.Select(silo => silo.Revision).Append(map.Revision).Append(record?.Revision ?? 0).Max()
            + ConfigurationRecovery.Ahead;
        return map with { Revision = revision, Shards = shards, Rivals = [] };
    }

    private static MapVerdict NoCopy(IEnumerable<string> holders) => MapVerdict.Wait(
        $"{Join(holders)} have registers on their disks, but the record of which silos hold which is gone, and they have no copy of it. "
            + $"Restore the database of the grain storage named Default; "
            + $"or, to discard the registers, stop the silos, delete their register folders and start them again.",
        isLasting: true);

    private static MapVerdict Conflict(IEnumerable<IEnumerable<string>> holders) => MapVerdict.Wait(
        $"These silos hold registers of different maps, since the record of one was lost: {string.Join("; ", holders.Select(Join))}. "
            + $"Decide whose registers to discard, stop these silos, delete their register folders and start them again.",
        isLasting: true);

    private static string Join(IEnumerable<string> names) => string.Join(", ", names);
}
