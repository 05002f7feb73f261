using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>Represents a session in the lock table.</summary>
internal sealed class LockOwner(TransactionId transaction)
{
    public TransactionId Transaction => transaction;

    /// <summary>See <see cref="OperationRequest.CanBorrow"/>.</summary>
    public bool CanBorrow { get; set; }

    /// <summary>Whether older transactions wait for this owner. See <see cref="TransactionOrigin.LockTimeout"/>.</summary>
    public bool IsProtected { get; init; }

    /// <summary>Whether older transactions still wait for this owner. See <see cref="TransactionOrigin.HasGrace"/>.</summary>
    public bool HasGrace { get; set; }

    /// <summary>The items it holds or waits for.</summary>
    public HashSet<string> Items { get; } = new(StringComparer.Ordinal);

    public override string ToString() => transaction.ToString();
}
