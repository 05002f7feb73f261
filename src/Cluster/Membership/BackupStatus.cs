namespace Cluster.Membership;

/// <summary>A silo's view of the automatic backups.</summary>
/// <param name="Period">How often a backup is due.</param>
/// <param name="TakenAt">When the newest backup began, or null if the silo knows of none.</param>
/// <param name="Problem">Why the silo's last attempt to list or take backups failed, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Membership.BackupStatus")]
public sealed record BackupStatus(
    [property: Id(0)] TimeSpan Period, [property: Id(1)] DateTimeOffset? TakenAt, [property: Id(2)] string? Problem)
{
    /// <summary>
    /// Gets a message for each table that the newest backup cannot restore, or that has itself lost a file. Only the silo that takes the
    /// backups reports them.
    /// </summary>
    [Id(3)]
    public IReadOnlyList<string> TableProblems { get => field ?? []; init; }

    /// <summary>Returns a message if the backups fail, found damage, or are overdue at the given time. Otherwise returns null.</summary>
    public string? FindProblem(DateTimeOffset now) => (Problem, TableProblems) switch
    {
        ({ } failure, _) => $"The automatic backup fails: {failure}",
        (_, [var first, ..]) => $"The last backup found damage in {TableProblems.Count} of the tables. {first}",
        _ => now - TakenAt > Period * 1.5 + TimeSpan.FromMinutes(10) ? "The automatic backup is overdue." : null,
    };
}
