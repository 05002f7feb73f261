using Cluster.Data;
using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>Exposes aggregates over the events that share a key within one time window.</summary>
public sealed class WindowGroup<TKey, T> : Group<TKey, T>
{
    private readonly TimeWindow _window;
    private readonly TimeZoneInfo? _zone;

    internal WindowGroup(Group<TKey, T> group, TimeWindow window, TimeZoneInfo? zone)
        : base(group) => (_window, _zone) = (window, zone);

    /// <summary>
    /// Gets the start of the window, with the same kind as the event times. It is UTC if the times are DateTimeOffset values or the window
    /// has a time zone.
    /// </summary>
    public DateTime Start => _window.StartTime;

    /// <summary>Gets the start of the window in the window's time zone, or in UTC if it has none.</summary>
    public DateTimeOffset LocalStart =>
        TimeZoneInfo.ConvertTime(new DateTimeOffset(_window.Start, TimeSpan.Zero), _zone ?? TimeZoneInfo.Utc);

    /// <summary>Gets the end of the window, exclusive.</summary>
    public DateTime End => _window.EndTime;
}
