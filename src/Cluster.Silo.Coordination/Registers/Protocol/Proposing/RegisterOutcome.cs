namespace Cluster.Silo.Registers.Protocol;

internal enum RegisterOutcome
{
    Pending,

    /// <summary>The operation took effect between its start and now.</summary>
    Done,

    /// <summary>Another proposer interfered, and it is unknown whether the operation took effect or ever will.</summary>
    Unknown,
}
