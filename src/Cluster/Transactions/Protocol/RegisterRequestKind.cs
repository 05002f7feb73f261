namespace Cluster.Transactions.Protocol;

internal enum RegisterRequestKind
{
    /// <summary>Stores a promise (a prepared write) next to the register's value.</summary>
    Promise,

    /// <summary>Reads the register's version.</summary>
    Check,

    /// <summary>Commits or aborts the promise.</summary>
    Settle,
}
