namespace Cluster.Membership;

/// <summary>A silo's view of the automatic backups.</summary>
/// <param name="Period">How often a backup is due.</param>
/// <param name="TakenAt">When the newest backup began, or null if the silo knows of none.</param>
/// <param name="Problem">Why the silo's last attempt to list or take backups failed, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Membership.BackupStatus")]
public sealed record BackupStatus(
    [property: Id(0)] TimeSpan Period, [property: Id(1)] DateTimeOffset? TakenAt, [property: Id(2)] string? Problem);
