using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Defines the windows that an event belongs to.</summary>
/// <param name="Size">The length of a window in ticks. For sessions, the gap that ends one.</param>
/// <param name="Step">The ticks from the start of a window to that of the next one; 0 for sessions.</param>
/// <param name="IsLate">Whether the node emits only the events that are too late for all their windows.</param>
/// <param name="Zone">The ID of the windows' time zone. Omitted from the JSON if null, so that stored streams still match.</param>
internal sealed record WindowSettings(
    long Size, long Step, bool IsLate = false, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Zone = null)
{
    public bool IsSession => Step == 0;

    public static WindowSettings Read(string? settings) => JsonSerializer.Deserialize<WindowSettings>(settings!)!;

    public string Write() => JsonSerializer.Serialize(this);

    /// <exception cref="TimeZoneNotFoundException">This machine does not know the zone.</exception>
    public TimeZoneInfo? FindZone() => Zone is null ? null : FindZone(Zone)
        ?? throw new ClusterException($"This machine does not know the time zone {Zone}. Install or update its time zone data (tzdata).");

    /// <summary>Finds a zone by its IANA or Windows name. .NET translates between them only with ICU, which a silo may lack.</summary>
    public static TimeZoneInfo? FindZone(string name) =>
        TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) || TimeZoneConverter.TZConvert.TryGetTimeZoneInfo(name, out zone)
            ? zone
            : null;
}

/// <summary>Finds the tumbling or sliding windows of a moment.</summary>
internal sealed class FixedWindows(WindowSettings settings)
{
    private readonly long _size = settings.Size;
    private readonly long _step = settings.Step;
    private readonly TimeZoneInfo? _zone = settings.FindZone();

    /// <summary>Adds the windows of a moment that end after a clock, the latest one first.</summary>
    public void AddOpen(List<TimeWindow> to, long time, DateTimeKind kind, long clock)
    {
        if (_zone is not null && _step > TimeSpan.TicksPerHour)
        {
            AddLocal(to, time, Math.Max(time, clock));
            return;
        }

        // Short windows keep their length across daylight saving changes, so a repeated hour counts as two.
        var offset = _zone is null ? 0 : TimeSpan.TicksPerDay + _zone.BaseUtcOffset.Ticks;
        for (var start = time - ((time + offset) % _step); start > time - _size && start >= 0 && start + _size > clock; start -= _step)
            to.Add(new TimeWindow(start, start + _size, _zone is null ? kind : DateTimeKind.Utc));
    }

    /// <summary>The start of the earliest window that is open at a watermark.</summary>
    public long FirstOpen(long watermark)
    {
        List<TimeWindow> open = [];
        if (watermark <= DateTime.MaxValue.Ticks)
            AddOpen(open, Math.Max(0, watermark), default, watermark);

        return open.Count > 0 ? open[^1].Start : watermark;
    }

    private void AddLocal(List<TimeWindow> to, long time, long after)
    {
        // The second pass of an hour may lie in a window that began later by the local clock.
        for (var local = (((time + OffsetAt(time)) / _step) + 1) * _step; local >= 0; local -= _step)
        {
            var (start, end) = (MomentOf(local), MomentOf(local + _size));
            if (end <= after)
                return;

            if (start <= time)
                to.Add(new TimeWindow(Math.Max(0, start), end, DateTimeKind.Utc));
        }
    }

    /// <summary>The first instant at which the zone has a given local time. A skipped local time uses the earlier offset.</summary>
    private long MomentOf(long local)
    {
        var before = OffsetAt(local - TimeSpan.TicksPerDay);
        var after = OffsetAt(local - before);
        return local - (OffsetAt(local - after) == after ? after : before);
    }

    private long OffsetAt(long moment) =>
        _zone!.GetUtcOffset(new DateTime(Math.Clamp(moment, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc)).Ticks;
}
