using Cluster.Locks;
using Cluster.Locks.Fencing;
using Cluster.Registers;
using Cluster.Registers.Protocol;

namespace Cluster.Transactions.Registers;

/// <summary>
/// A lock on which a commit depends. Each lock has a fence: a register with the newest fencing token that a committed transaction has
/// required. A transaction fails if the fence is newer than its token, and advances the fence if it is older. A lock's tokens therefore
/// never decrease in the serial order, regardless of clocks, leases and message delays.
/// </summary>
internal sealed class LockRequirement(LockHandle handle)
{
    /// <summary>The lock's name.</summary>
    public string Lock => handle.Name;

    public string Fence { get; } = FencePrefix + handle.Name;

    public static string FencePrefix => DecisionRegisters.FencePrefix;

    /// <summary>Checks and advances the fence within the transaction.</summary>
    /// <returns>
    /// Null if the transaction may commit. Otherwise <see cref="StaleTokenException"/> if a newer holder has committed a transaction, or
    /// <see cref="LeaseLostException"/> if this process no longer considers the lock held.
    /// </returns>
    public async Task<Exception?> EnterAsync(RegisterParticipant work, ClusterRegisters registers, CancellationToken cancellationToken)
    {
        if (!handle.IsHeld)
        {
            return new LeaseLostException(
                $"The transaction requires lock '{handle.Name}', which is not held any more. Nothing was changed.");
        }
        var (newest, token) = (await work.ReadAsync<long>(Fence, cancellationToken).ConfigureAwait(false), handle.FencingToken);
        if (newest.Exists && newest.Value > token)
            return new StaleTokenException($"Lock '{handle.Name}', required by the transaction,", token, newest.Value);
        if (!newest.Exists || newest.Value < token)
            work.Write(Fence, registers.Bytes(token), null);
        return null;
    }
}
