namespace Cluster.Simulation.Transactions.Registers;

/// <summary>The operations that a client sends to a register's home.</summary>
internal enum RegisterCallKind
{
    Read,

    /// <summary>An unconditional write. The home appends to the current value, so that the history can be checked.</summary>
    Append,

    CompareAndSet,
    Promise,
    Settle,
    Decide,
    Forget,
}
