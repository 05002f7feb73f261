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

    /// <summary>Ends the problem of a comparison. Release 0.5.0 stopped such a copy, and left only that problem in it.</summary>
    public const string OtherValues = "The source now has other values than the copy.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _readAt = time.GetTimestamp();
    private bool _hasRead;

    public async Task FollowAsync(MirrorEvents events, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_readAt) < Interval)
            return;

        foreach (var (number, copy) in events.Tables.Index().Where(one => one.Item.Comparison is not null).ToList())
        {
            var verdict = await ReadAsync(copy, Setting, cancellationToken);
            if (verdict == Differs)
                events.Set(number, copy.Outdated(copy.Comparison!.Problem));
            else if (verdict == $"{copy.Comparison!.Id}")
                events.Set(number, copy with { Comparison = null });
        }

        var earlier = events.Tables.Index().Where(one => !_hasRead && one.Item is { Phase: CopyPhase.Following, PredatesBudget: true });
        foreach (var (number, copy) in earlier.ToList())
        {
            var problem = CopyHeading.Parse(await ReadAsync(copy, CopyHeading.Setting, cancellationToken))?.Problem;
            if (problem?.Contains(OtherValues, StringComparison.Ordinal) == true)
                events.Set(number, copy.Outdated(OtherValues));
        }

        (_readAt, _hasRead) = (time.GetTimestamp(), true);
    }

    private async Task<string?> ReadAsync(MirroredTable copy, string setting, CancellationToken cancellationToken) =>
        await catalog.FindAsync(copy.Name, cancellationToken) is { Location: { } location }
            ? (await tables.ReadAsync(location, null, cancellationToken)).State.Setting(setting)
            : null;
}
