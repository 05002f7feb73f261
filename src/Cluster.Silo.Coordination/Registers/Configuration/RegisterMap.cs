using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Registers.Protocol;
using Cluster.Silo.Migrations;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Placement;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>The configurations of all shards: one record, changed by compare-and-swap only.</summary>
/// <param name="Revision">Counts the changes.</param>
/// <param name="Shards">By shard.</param>
internal sealed record RegisterMap(long Revision, IReadOnlyList<ReplicaConfiguration> Shards)
{
    public MapIdentity Identity { get; init; }

    /// <summary>The zone of each silo, remembered while the silo is absent.</summary>
    public IReadOnlyDictionary<string, string> Zones { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The silos in the order of the <see cref="CopysetRing"/> that the shards are on, or are moving to. Null in a restored map,
    /// and in some that earlier releases stored, until the master has planned one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? Ring { get; init; }

    /// <summary>
    /// Silos that joined with registers of another map. Nothing is served until the dispute is resolved. Empty if there is no dispute.
    /// </summary>
    public IReadOnlyList<string> Rivals { get; init; } = [];

    [JsonIgnore]
    public bool IsDisputed => Rivals.Count > 0;

    /// <summary>The silos that the shards need now. An active configuration still lists its sources, but no longer needs them.</summary>
    [JsonIgnore]
    public IEnumerable<string> NeededNames =>
        Shards.SelectMany(shard => shard.IsActive ? shard.Members : shard.Members.Concat(shard.Sources)).Select(member => member.Name)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>The names of all silos that have replicas, or had them in a shard's previous configuration.</summary>
    [JsonIgnore]
    public IEnumerable<string> MemberNames =>
        Shards.SelectMany(configuration => configuration.Members.Concat(configuration.Sources)).Select(member => member.Name)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>The first map of a cluster.</summary>
    /// <param name="members">The members of each shard.</param>
    /// <param name="zones">The zones of silos.</param>
    /// <param name="now">The current time, which becomes the first epoch.</param>
    public static RegisterMap Create(
        IReadOnlyList<IReadOnlyList<ReplicaMember>> members, IReadOnlyDictionary<string, string> zones, DateTimeOffset now)
    {
        var epoch = now.ToUnixTimeMilliseconds();
        return new RegisterMap(
            1,
            [
                .. members.Select((shard, number) =>
                    ReplicaConfiguration.First(shard) with { Epoch = epoch, Origin = RegisterShards.IsInMemory(number) ? epoch : 0 }),
            ])
        {
            Identity = new MapIdentity(epoch, Guid.NewGuid()),
            Zones = zones,
        };
    }

    public static RegisterMap Parse(string json)
    {
        var map = JsonSerializer.Deserialize<RegisterMap>(RegisterMapMigration.Apply(json))
            ?? throw new JsonException("The record of register configurations is empty.");
        return map.Shards.Count == RegisterShards.Count ? map : throw new JsonException(
            $"The record of register configurations has {map.Shards.Count} shards and should have {RegisterShards.Count}.");
    }

    public override string ToString() => JsonSerializer.Serialize(this);

    /// <summary>The next revision of the map.</summary>
    public RegisterMap With(
        IReadOnlyDictionary<int, ReplicaConfiguration> changes, IReadOnlyDictionary<string, string> zones, string[]? ring = null) =>
        this with
        {
            Revision = Revision + 1,
            Shards = [.. Shards.Select((configuration, shard) => changes.GetValueOrDefault(shard, configuration))],
            Zones = zones,
            Ring = ring,
        };

    /// <summary>
    /// The member that runs a shard's operations; null if none is present. Where the ring names none, rendezvous hashing decides
    /// (Thaler and Ravishankar 1998), so the other members share the work of an absent home.
    /// </summary>
    public string? HomeOf(int shard, IReadOnlySet<string> present)
    {
        var members = Shards[shard].Members.Select(member => member.Name).Where(present.Contains).ToList();
        if (Ring?[CopysetRing.HomeIndex(shard, Ring.Length)] is { } home && members.Contains(home))
            return home;

        return members.MaxBy(name => Fingerprint.Combine(Fingerprint.Of($"register shard {shard}"), Fingerprint.Of(name)));
    }

    /// <summary>Each member's distance after the given silo, in ring order or else in name order.</summary>
    public Dictionary<string, int> DistancesFrom(string silo)
    {
        var names = (Ring ?? []).Union(MemberNames, StringComparer.Ordinal).ToList();
        var own = names.IndexOf(silo);
        return names.Index()
            .ToDictionary(name => name.Item, name => (name.Index - own + names.Count) % names.Count, StringComparer.Ordinal);
    }

    /// <summary>Whether a silo can take part: it is empty, or its registers belong to this map.</summary>
    /// <param name="isVacant">Whether the silo definitely holds no register.</param>
    /// <param name="kept">The identity of the map saved next to its log, or null.</param>
    /// <param name="epochs">The epochs that its replicas on disk know.</param>
    public bool IsFor(bool isVacant, MapIdentity? kept, IEnumerable<long> epochs)
    {
        if (isVacant)
            return true;
        return kept is null ? Identity.CanHave(epochs) : kept == Identity;
    }

    /// <summary>
    /// Suspends service until the dispute is resolved. Replicas reject their previous epochs, and no configuration is activated.
    /// </summary>
    public RegisterMap Dispute(IReadOnlyList<string> rivals) => this with
    {
        Revision = Revision + 1,
        Shards = [.. Shards.Select(configuration => configuration.Next(configuration.Members))],
        Rivals = rivals,
    };

    /// <summary>Ends the dispute in favor of this map, after the rivals have discarded their registers.</summary>
    public RegisterMap Settle() => this with { Revision = Revision + 1, Rivals = [] };
}
