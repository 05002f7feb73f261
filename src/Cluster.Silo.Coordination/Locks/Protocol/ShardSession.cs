using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>A client process at one shard: its lease, the streams of its link and its claims.</summary>
internal sealed class ShardSession(Guid id, SessionState state)
{
    public Guid Id { get; } = id;

    public SessionState State { get; set; } = state;

    public string? Route { get; set; }

    public string Label { get; set; } = "";

    public int Link { get; set; }

    /// <summary>Identifies the link in this epoch; 0 until a link starts.</summary>
    public long Key { get; set; }

    public TimeSpan LeaseEnd { get; set; }

    /// <summary>The latest heartbeat received, on the client's clock. The client measures its lease from this time.</summary>
    public TimeSpan AcknowledgedHeartbeat { get; set; }

    public long OpsThrough { get; set; }

    public ReliableOutbox<LockEvent> Events { get; } = new();

    public Dictionary<long, LockClaim> Claims { get; } = [];

    /// <summary>When to resend the last message if it is still unacknowledged.</summary>
    public TimeSpan ResendAt { get; set; } = TimeSpan.MaxValue;

    /// <summary>Whether the next flush includes this session.</summary>
    public bool IsDirty { get; set; }

    /// <summary>Whether the stored record lists this session.</summary>
    public bool IsRecorded { get; set; }

    /// <summary>The lease whose private session this is; null for a client process.</summary>
    public ShardLease? Lease { get; set; }

    public void StartLink(int link, long key)
    {
        Link = link;
        Key = key;
        OpsThrough = 0;
        AcknowledgedHeartbeat = TimeSpan.MinValue;
        Events.Restart();
    }
}
