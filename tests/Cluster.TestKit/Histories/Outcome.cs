namespace Cluster.TestKit.Histories;

/// <summary>The outcome of an operation.</summary>
internal enum Outcome
{
    /// <summary>The operation definitely had no effect.</summary>
    Failed,

    /// <summary>The operation took effect between its start and end.</summary>
    Ok,

    /// <summary>The operation timed out or its client crashed. It may take effect at any later time, or never.</summary>
    Unknown,
}
