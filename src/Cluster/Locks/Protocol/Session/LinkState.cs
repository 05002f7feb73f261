namespace Cluster.Locks.Protocol;

/// <summary>The state of a client's link to a shard.</summary>
internal enum LinkState : byte
{
    /// <summary>The client has no session at the shard.</summary>
    Closed,

    /// <summary>The client is waiting for the response to its greeting.</summary>
    Greeting,

    /// <summary>The shard knows the session.</summary>
    Open,
}
