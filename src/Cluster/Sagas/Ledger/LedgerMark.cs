namespace Cluster.Sagas;

/// <summary>A step's progress at a participant. The numeric values are persisted, including in users' databases.</summary>
internal enum LedgerMark
{
    None = 0,
    Ran = 1,
    Confirmed = 2,

    /// <summary>The step was undone, or was closed before it could take effect.</summary>
    Compensated = 3,
}
