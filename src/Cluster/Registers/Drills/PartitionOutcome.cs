namespace Cluster.Registers;

/// <summary>Specifies the outcome of an operation during a partition drill.</summary>
internal enum PartitionOutcome
{
    /// <summary>The operation succeeded.</summary>
    Done,

    /// <summary>The operation was refused because no majority was reachable. It had no effect.</summary>
    Refused,

    /// <summary>The outcome is unknown. The operation may have taken effect, or may still do so.</summary>
    Unknown,
}
