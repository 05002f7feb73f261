using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Calling;

/// <summary>The items of a grain's participant, as the grain's own code uses them.</summary>
internal interface IParticipantItems
{
    /// <summary>Performs an operation in the caller's transaction, waiting for the item's lock if necessary.</summary>
    /// <returns>The value read, or null if there is none.</returns>
    ValueTask<byte[]?> OperateAsync(string item, Access access, byte[]? value);

    /// <summary>Reads the item for an update in the caller's transaction.</summary>
    ValueTask<byte[]?> LockAsync(string item);

    /// <summary>Returns the item's last value that is known here to be committed, without a transaction.</summary>
    Task<byte[]?> PeekAsync(string item);
}
