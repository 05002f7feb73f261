using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Silo.Migrations;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// A shard's stored state. It is written on takeover and handover, when a client joins or leaves, when a stored lease begins or ends, and
/// when a lock is broken, but not when a session acquires a lock. Every write is a compare-and-set.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.LockShardRecord")]
internal sealed record LockShardRecord
{
    /// <summary>Epochs to skip after the record is lost. Covers activations that the note missed while its store was down.</summary>
    public const long LossMargin = 1024;

    /// <summary>Stands for the clients of a lost record. It never checks in, so the shard waits for its lease to expire.</summary>
    public static readonly RecordedSession UnknownClients = new(Guid.Empty, "sys.client/unknown+clients", "unknown clients");

    /// <summary>Increases with each activation.</summary>
    [Id(0)]
    public long Epoch { get; init; }

    /// <summary>The activation that wrote the record. Lets it recognize its own write after a lost response.</summary>
    [Id(1)]
    public Guid Owner { get; init; }

    /// <summary>The maximum time for which this activation's leases can remain valid after a takeover.</summary>
    [Id(2)]
    public TimeSpan LeasesLast { get; init; }

    /// <summary>Every client that may hold something.</summary>
    [Id(3)]
    public IReadOnlyList<RecordedSession> Sessions { get; init; } = [];

    /// <summary>All claims after a graceful handover; otherwise null.</summary>
    [Id(4)]
    public IReadOnlyList<RecordedClaim>? Claims { get; init; }

    /// <summary>Whether a predecessor of the writer may still grant, for at most <see cref="LockTimes.AuthorityWait"/>.</summary>
    [Id(6)]
    public bool MayHaveRival { get; init; }

    /// <summary>The most recent lock breaks, oldest first.</summary>
    [Id(5)]
    public IReadOnlyList<LockBreakRecord> Breaks { get; init; } = [];

    /// <summary>The role of this document in its store.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RecordRole Role { get; init; }

    /// <summary>The locks whose holders have no session.</summary>
    [Id(9)]
    public IReadOnlyList<RecordedLease> Leases { get; init; } = [];

    /// <summary>Whether this record replaces a lost one, and no activation has taken over yet.</summary>
    [JsonIgnore]
    public bool IsAfterLoss => Owner == Guid.Empty && Sessions.Count > 0;

    public static LockShardRecord Parse(string json) => JsonSerializer.Deserialize<LockShardRecord>(LockRecordMigration.Apply(json))!;

    /// <summary>Builds a replacement for a lost record from its older copies and epoch notes.</summary>
    public static LockShardRecord AfterLoss(IReadOnlyList<LockShardRecord> known) => new()
    {
        Epoch = known.Max(copy => copy.Epoch) + LossMargin,
        LeasesLast = known.Max(copy => copy.LeasesLast),
        Sessions = [UnknownClients],
        Breaks = known.Where(copy => copy.Breaks.Count > 0).MaxBy(copy => copy.Epoch)?.Breaks ?? [],
    };

    public bool IsOfSameActivation(LockShardRecord other) => Epoch == other.Epoch && Owner == other.Owner;
}
