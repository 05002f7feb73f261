namespace Cluster.Backup;

/// <summary>The stages of a restore or a recovery.</summary>
public enum RestoreStage
{
    /// <summary>The silos stop. The new state takes effect when they have started again.</summary>
    Restarting,

    /// <summary>The new state is served, and is still being copied to its replicas.</summary>
    Replicating,

    /// <summary>All replicas have the new state.</summary>
    Done,

    /// <summary>The new state did not take effect, or a later restore has replaced it.</summary>
    Abandoned,
}

/// <summary>How far a restore or a recovery is.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Backup.RestoreStatus")]
public sealed class RestoreStatus
{
    internal RestoreStatus(RestoreStage stage, string? reason = null) => (Stage, Reason) = (stage, reason);

    /// <summary>The stage.</summary>
    [Id(0)]
    public RestoreStage Stage { get; }

    /// <summary>What it waits for, or why it was abandoned; null when it is done.</summary>
    [Id(1)]
    public string? Reason { get; }
}
