namespace Cluster.Streams.Protocol;

/// <summary>
/// Advances the watermarks of one run. An input that looks idle may have lost its connection a moment ago. So the watermark that an epoch
/// proposes applies only after all idle inputs have confirmed that they had no unread event when that epoch ended.
/// </summary>
internal sealed class WatermarkGate
{
    /// <summary>The slot that represents all operators when they share one timeline.</summary>
    private const int AllSlots = int.MinValue;

    private readonly Dictionary<int, Proposal> _pending = [];

    /// <summary>Returns the watermarks after the silos have reported. The silos have the same order in each call.</summary>
    public Watermarks Next(Watermarks current, IReadOnlyList<EpochReport> reports)
    {
        long[] endedAt = [.. reports.Select(report => report.EndedAt)];
        if (reports.Any(report => report.Clocks is null))
            return current with { All = Next(AllSlots, current.All, [.. reports.Select(report => report.Clock)], endedAt) };

        var slots = reports[0].Clocks!.Keys.ToDictionary(
            slot => slot, slot => Next(slot, current.Of(slot), [.. reports.Select(report => report.Clocks![slot])], endedAt));
        return new(slots.Values.DefaultIfEmpty(current.All).Min(), slots);
    }

    private long Next(int slot, long watermark, SiloClock[] clocks, long[] endedAt)
    {
        var newest = new Proposal(SiloClock.Next(watermark, clocks), endedAt);
        var awaited = !newest.IsConfirmedBy(clocks) && _pending.TryGetValue(slot, out var older) && older.Watermark > watermark
            ? older
            : newest;
        if (awaited.IsConfirmedBy(clocks))
        {
            _pending[slot] = newest;
            return Math.Min(awaited.Watermark, newest.Watermark);
        }

        // A silo's clock may have been set back.
        _pending[slot] = awaited with { EndedAt = [.. awaited.EndedAt.Zip(endedAt, Math.Min)] };
        return watermark;
    }

    /// <summary>A watermark, with each silo's <see cref="EpochReport.EndedAt"/>. Times of different silos are never compared.</summary>
    private sealed record Proposal(long Watermark, long[] EndedAt)
    {
        public bool IsConfirmedBy(SiloClock[] clocks) => !clocks.Where((clock, silo) => clock.ConfirmedAt < EndedAt[silo]).Any();
    }
}
