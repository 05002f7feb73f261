using Cluster.Data;
using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>The events with one key in one window of time, as aggregates.</summary>
public sealed class WindowGroup<TKey, T> : Group<TKey, T>
{
    private readonly TimeWindow _window;
    private readonly TimeZoneInfo? _zone;

    internal WindowGroup(Group<TKey, T> group, TimeWindow window, TimeZoneInfo? zone)
        : base(group) => (_window, _zone) = (window, zone);

    /// <summary>When the window begins. Its kind is that of the events' times: UTC for a DateTimeOffset, and in a time zone.</summary>
    public DateTime Start => _window.StartTime;

    /// <summary>When the window begins, by the clock of its time zone. UTC if it has none.</summary>
    public DateTimeOffset LocalStart =>
        TimeZoneInfo.ConvertTime(new DateTimeOffset(_window.Start, TimeSpan.Zero), _zone ?? TimeZoneInfo.Utc);

    /// <summary>When the window ends. It has the events before.</summary>
    public DateTime End => _window.EndTime;
}
