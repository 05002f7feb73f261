using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Which windows an event belongs to.</summary>
/// <param name="Size">How long a window is in ticks; of a session, how long its key must be silent before it ends.</param>
/// <param name="Step">The ticks from the start of a window to that of the next one; 0 for sessions.</param>
/// <param name="IsLate">Whether the events go on that come too late for all their windows, in place of the others.</param>
/// <param name="Zone">The id of the time zone whose clock the windows follow, or null. Stored streams know their windows without
/// it.</param>
internal sealed record WindowSettings(
    long Size, long Step, bool IsLate = false, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Zone = null)
{
    public bool IsSession => Step == 0;

    public static WindowSettings Read(string? settings) => JsonSerializer.Deserialize<WindowSettings>(settings!)!;

    public string Write() => JsonSerializer.Serialize(this);

    /// <exception cref="TimeZoneNotFoundException">This machine does not know the zone.</exception>
    public TimeZoneInfo? FindZone() => Zone is null ? null : TimeZoneInfo.FindSystemTimeZoneById(Zone);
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

        // Short windows keep their length when the clocks change: the hour that comes twice is two hours.
        var offset = _zone is null ? 0 : TimeSpan.TicksPerDay + _zone.BaseUtcOffset.Ticks;
        for (var start = time - ((time + offset) % _step); start > time - _size && start >= 0 && start + _size > clock; start -= _step)
        {
            to.Add(new TimeWindow(start, start + _size, _zone is null ? kind : DateTimeKind.Utc));
        }
    }

    /// <summary>The start of the earliest window that is open at a watermark.</summary>
    public long FirstOpen(long watermark)
    {
        List<TimeWindow> open = [];
        if (watermark <= DateTime.MaxValue.Ticks)
        {
            AddOpen(open, Math.Max(0, watermark), default, watermark);
        }

        return open.Count > 0 ? open[^1].Start : watermark;
    }

    private void AddLocal(List<TimeWindow> to, long time, long after)
    {
        // The second pass of an hour may lie in a window that began later by the local clock.
        for (var local = (((time + OffsetAt(time)) / _step) + 1) * _step; local >= 0; local -= _step)
        {
            var (start, end) = (MomentOf(local), MomentOf(local + _size));
            if (end <= after)
            {
                return;
            }

            if (start <= time)
            {
                to.Add(new TimeWindow(Math.Max(0, start), end, DateTimeKind.Utc));
            }
        }
    }

    /// <summary>When the zone's clock shows a time first. A time that the clock skips keeps the offset from before.</summary>
    private long MomentOf(long local)
    {
        var before = OffsetAt(local - TimeSpan.TicksPerDay);
        var after = OffsetAt(local - before);
        return local - (OffsetAt(local - after) == after ? after : before);
    }

    private long OffsetAt(long moment) =>
        _zone!.GetUtcOffset(new DateTime(Math.Clamp(moment, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc)).Ticks;
}
