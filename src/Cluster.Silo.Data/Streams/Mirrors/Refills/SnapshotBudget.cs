namespace Cluster.Silo.Streams.Mirrors.Refills;

/// <summary>
/// Limits how often a copy takes a snapshot by itself. Each copy has its own budget, so a migration of many tables delays none. Migrations
/// that come while a copy waits share one snapshot.
/// </summary>
/// <param name="RenewedAt">When the copy has all <see cref="Snapshots"/> again.</param>
/// <param name="NextAt">When it has one.</param>
internal readonly record struct SnapshotBudget(DateTimeOffset RenewedAt, DateTimeOffset NextAt)
{
    public const int Snapshots = 10;

    /// <summary>A snapshot is regained after a minute for this many rows, which is several times as long as reading them takes.</summary>
    private const double RowsPerMinute = 500_000;

    /// <summary>Returns the budget after a snapshot has begun.</summary>
    public SnapshotBudget Spend(long rows, DateTimeOffset now)
    {
        var cost = TimeSpan.FromMinutes(Math.Max(1, rows / RowsPerMinute));
        var renewedAt = (RenewedAt > now ? RenewedAt : now) + cost;
        return new(renewedAt, renewedAt - ((Snapshots - 1) * cost));
    }
}
