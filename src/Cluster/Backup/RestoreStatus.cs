namespace Cluster.Backup;

/// <summary>The stages of a restore or recovery.</summary>
public enum RestoreStage
{
    /// <summary>The silos are stopping. The new state takes effect after they restart.</summary>
    Restarting,

    /// <summary>The new state is being served, and is still being copied to its replicas.</summary>
    Replicating,

    /// <summary>All replicas have the new state.</summary>
    Done,

    /// <summary>The new state did not take effect, or a later restore has replaced it.</summary>
    Abandoned,
}

/// <summary>The progress of a restore or recovery.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.RestoreStatus")]
public sealed class RestoreStatus
{
    internal RestoreStatus(RestoreStage stage, string? reason = null) => (Stage, Reason) = (stage, reason);

    /// <summary>Gets the current stage.</summary>
    [Id(0)]
    public RestoreStage Stage { get; }

    /// <summary>Gets what the operation is waiting for or why it was abandoned, or null if it is done.</summary>
    [Id(1)]
    public string? Reason { get; }
}
