namespace Cluster.Transactions;

/// <summary>Specifies the kind of a transaction participant.</summary>
public enum TransactionParticipantKind
{
    /// <summary>A grain with transactional state.</summary>
    Grain,

    /// <summary>A register.</summary>
    Register,

    /// <summary>A lock that the transaction required.</summary>
    Lock,

    /// <summary>A database or a custom participant.</summary>
    Other,
}
