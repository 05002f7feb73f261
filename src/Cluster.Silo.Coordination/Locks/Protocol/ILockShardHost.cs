using Cluster.Locks.Protocol;

namespace Cluster.Silo.Locks.Protocol;

/// <summary>The I/O that a shard needs from its host. Storage requests complete later, through a callback to the shard.</summary>
internal interface ILockShardHost
{
    /// <summary>Sends a message to a client. It may get lost.</summary>
    void Send(string route, LockReply reply);

    /// <summary>
    /// Reads the record. Calls <see cref="LockShard.Checked"/> with the read's start time if this activation still owns the record,
    /// <see cref="LockShard.Stop"/> if it does not, or <see cref="LockShard.CheckFailed"/> if the read fails.
    /// </summary>
    void Check();

    /// <summary>
    /// Replaces this activation's last record. Calls <see cref="LockShard.Saved"/> with the write's start time on success,
    /// <see cref="LockShard.Stop"/> if another activation has written, or <see cref="LockShard.SaveFailed"/> if the outcome is unknown.
    /// </summary>
    void Save(LockShardRecord record);

    /// <summary>Requests a deadlock scan because an owner has been waiting here for some time. The request may be lost.</summary>
    void Suspect();

    /// <summary>Asks to be handed over to a new activation, because this epoch has few tokens left or is below an earlier one.</summary>
    void Retire();
}
