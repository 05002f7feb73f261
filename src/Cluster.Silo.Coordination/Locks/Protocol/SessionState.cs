namespace Cluster.Silo.Locks.Protocol;

/// <summary>The state of a client's session at a shard.</summary>
internal enum SessionState : byte
{
    /// <summary>The client has sent a greeting. The shard replies once the stored record lists the session.</summary>
    Joining,

    /// <summary>The shard has replied. The client has not checked in yet, and has nothing to reclaim.</summary>
    Welcome,

    /// <summary>The previous activation ended without a handover, so the client's claims are unknown.</summary>
    Awaited,

    /// <summary>The previous activation handed over the client's claims. The client has not checked in yet.</summary>
    HandedOver,

    /// <summary>The client has checked in, so all its claims are known.</summary>
    Open,
}
