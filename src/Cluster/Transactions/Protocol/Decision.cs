namespace Cluster.Transactions.Protocol;

/// <summary>The value of a decision register. The first write wins.</summary>
internal enum Decision
{
    Aborted,
    Committed,
}
