using Cluster.Silo.Tables;

namespace Cluster.Silo.Streams.Mirrors.Refills;

/// <summary>
/// Reads the results of comparisons, and has each copy that differs take a new snapshot. The sink compares, perhaps on another silo, and
/// leaves its result in the copy.
/// </summary>
internal sealed class CopyVerdicts(TableCatalog catalog, DeltaTables tables, TimeProvider time)
{
    /// <summary>The ID of the last comparison that the copy passed, or <see cref="Differs"/>.</summary>
    public const string Setting = "cluster.mirror.comparison";

    public const string Differs = "differs";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _readAt = time.GetTimestamp();

    public async Task FollowAsync(MirrorEvents events, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_readAt) < Interval)
            return;

        foreach (var (number, copy) in events.Tables.Index().Where(one => one.Item.Comparison is not null).ToList())
        {
            var verdict = await catalog.FindAsync(copy.Name, cancellationToken) is { Location: { } location }
                ? (await tables.ReadAsync(location, null, cancellationToken)).State.Setting(Setting)
                : null;
            if (verdict == Differs)
                events.Set(number, copy.Outdated(copy.Comparison!.Problem));
            else if (verdict == $"{copy.Comparison!.Id}")
                events.Set(number, copy with { Comparison = null });
        }

        _readAt = time.GetTimestamp();
    }
}
