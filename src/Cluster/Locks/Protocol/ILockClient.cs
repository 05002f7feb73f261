using Orleans.Concurrency;

namespace Cluster.Locks.Protocol;

/// <summary>The callback interface through which silos push messages to a client process.</summary>
[Alias("Cluster.Locks.ILockClient")]
internal interface ILockClient : IGrainObserver
{
    /// <summary>Delivers messages from one silo's shards. Calls may be lost, so shards resend unacknowledged events.</summary>
    [Alias("Hear"), OneWay]
    Task ReceiveAsync(LockReply[] replies);

    /// <summary>Notifies the client that a watched lock was released or has a new holder. Calls may be lost.</summary>
    [Alias("HolderChanged"), OneWay]
    Task HolderChangedAsync(LockKey key);

    /// <summary>
    /// Returns, for each claim, whether the shard's view is current. The client's latest operations may still be in flight.
    /// </summary>
    [Alias("Confirm"), ResponseTimeout("00:00:01")]
    Task<bool[]> ConfirmAsync(ClaimQuestion[] claims);
}
