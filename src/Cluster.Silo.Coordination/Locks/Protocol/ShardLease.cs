namespace Cluster.Silo.Locks.Protocol;

internal enum LeaseStage
{
    /// <summary>Waiting, or granted without the caller's knowledge. No record has the lease.</summary>
    Requested,

    /// <summary>Granted. The caller learns of it once a record with the lease is stored.</summary>
    Storing,
    Held,

    /// <summary>Released or expired. The lock stays held until a record without the lease is stored.</summary>
    Ending,
}

/// <summary>A claim of a caller that has no session. The claim's private session only carries its deadline.</summary>
internal sealed class ShardLease(RecordedLease terms, LockClaim claim)
{
    public RecordedLease Terms => terms;

    public LockClaim Claim => claim;

    public LeaseStage Stage { get; set; }

    /// <summary>The stage at which the latest write of the record began.</summary>
    public LeaseStage SavedStage { get; set; }
}
