using System.Text.Json.Serialization;
using Cluster.Locks;
using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// What storage keeps of a shard: written when an activation takes over, when a client comes or goes, when a lock is broken,
/// and when the shard is handed over. Not when a lock is acquired. Every write names the ETag of the last.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Locks.LockShardRecord")]
internal sealed record LockShardRecord
{
    /// <summary>How many activations a note may have missed, because its store was away, when the record itself is lost.</summary>
    public const long LossMargin = 1024;

    /// <summary>
    /// Stands for the clients that a lost record named. It never checks in, so its lease is waited out. Silos of earlier releases send to
    /// its route, as to a client that has crashed.
    /// </summary>
    public static readonly RecordedSession UnknownClients = new(Guid.Empty, "sys.client/unknown+clients", "unknown clients");

    /// <summary>Rises with each activation.</summary>
    [Id(0)]
    public long Epoch { get; init; }

    /// <summary>The activation that wrote it: after a write whose answer got lost, it tells its own record from another's.</summary>
    [Id(1)]
    public Guid Owner { get; init; }

    /// <summary>For how long after another activation has taken over the leases of this one may last, at most.</summary>
    [Id(2)]
    public TimeSpan LeasesLast { get; init; }

    /// <summary>Every client that may hold something.</summary>
    [Id(3)]
    public IReadOnlyList<RecordedSession> Sessions { get; init; } = [];

    /// <summary>All claims, when the shard was handed over in order; null otherwise.</summary>
    [Id(4)]
    public IReadOnlyList<RecordedClaim>? Claims { get; init; }

    /// <summary>An activation before the one that wrote this may still grant, for <see cref="LockTimes.AuthorityWait"/> at most.</summary>
    [Id(6)]
    public bool MayHaveRival { get; init; }

    /// <summary>The newest locks that were forced open, oldest first.</summary>
    [Id(5)]
    public IReadOnlyList<LockBreakRecord> Breaks { get; init; } = [];

    /// <summary>What this document is to the store that holds it.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RecordRole Role { get; init; }

    /// <summary>The record or the note, in a document that is not live.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LockShardRecord? Kept { get; init; }

    /// <summary>Whether it stands in for a lost record, and no activation has taken over yet.</summary>
    [JsonIgnore]
    public bool IsAfterLoss => Owner == Guid.Empty && Sessions.Count > 0;

    /// <summary>The record from which a shard goes on when only older copies and notes of its record are left.</summary>
    public static LockShardRecord AfterLoss(IReadOnlyList<LockShardRecord> known) => new()
    {
        Epoch = known.Max(copy => copy.Epoch) + LossMargin,
        LeasesLast = known.Max(copy => copy.LeasesLast),
        Sessions = [UnknownClients],
        Breaks = known.Where(copy => copy.Breaks.Count > 0).MaxBy(copy => copy.Epoch)?.Breaks ?? [],
    };

    public bool IsOfSameActivation(LockShardRecord other) => Epoch == other.Epoch && Owner == other.Owner;

    /// <summary>
    /// The document that holds this record in a role. Silos of earlier releases know no roles. They find the last epoch there is in a
    /// document that is not live: their activation stops, and no new one can take over.
    /// </summary>
    public LockShardRecord InRole(RecordRole role) =>
        role == RecordRole.Live ? this : new LockShardRecord { Epoch = LockToken.MaxEpoch, Role = role, Kept = this };
}
