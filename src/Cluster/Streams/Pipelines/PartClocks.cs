using System.Globalization;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The clocks of one part of a source, and for how long each has been silent. In ticks.</summary>
internal sealed class PartClocks
{
    private const long None = long.MinValue;

    /// <summary>The status does not report a shorter silence.</summary>
    private const long NotableSilence = 10 * TimeSpan.TicksPerSecond;

    private readonly Timelines _timelines;
    private readonly int _source;
    private readonly bool _isShared;

    // Null when the clock had an event in the last read, or the part was not at its end.
    private readonly long?[] _silentSince;

    // When the part was last known to have no unread event. Null when it has some.
    private long? _atEnd;
    private bool _hasEnded;

    /// <param name="code">The pipeline.</param>
    /// <param name="part">The part.</param>
    /// <param name="isShared">Whether the parts of the source have the same producers.</param>
    public PartClocks(StreamCode code, AssignedPart part, bool isShared)
    {
        (_timelines, _source, _isShared) = (code.Timelines, part.Source, isShared);
        Own = _timelines.ClocksOf((Node)code.Sources[part.Source]);
        Times = [.. Enumerable.Repeat(None, _timelines.Count)];
        NeedsConfirmation = Own.Any(IsAwaited);
        _silentSince = new long?[Times.Length];
        foreach (var (index, clock) in Own.Index())
        {
            Times[clock] = part.Position?.Clocks?.Split(' ') is { } each && each.Length == Own.Length
                ? long.Parse(each[index], CultureInfo.InvariantCulture)
                : part.Position?.Clock ?? None;
        }
    }

    /// <summary>The clocks that the part's events reach.</summary>
    public int[] Own { get; }

    /// <summary>For each clock of the pipeline, the latest event time minus the allowed lateness.</summary>
    public long[] Times { get; }

    /// <summary>Whether the watermark depends on how recently the source confirmed that it has no unread event.</summary>
    public bool NeedsConfirmation { get; }

    /// <summary>Moves a clock forward, and returns its time.</summary>
    public long Advance(int clock, long time)
    {
        _silentSince[clock] = null;
        return Times[clock] = Math.Max(Times[clock], time);
    }

    /// <summary>Notes a read. Silence lasts only as long as reads show it: a source that waits or fails is not silent.</summary>
    public void NoteRead(long now, long? atEnd, bool hasEnded = false)
    {
        (_atEnd, _hasEnded) = (atEnd, hasEnded);
        foreach (var clock in Own)
            _silentSince[clock] = atEnd is not null ? _silentSince[clock] ?? now : null;
    }

    public PartPosition At(string position) => new(position, Own.Min(clock => Times[clock] == None ? null : (long?)Times[clock]))
    {
        Clocks = Own.Length > 1 ? string.Join(' ', Own.Select(clock => Times[clock].ToString(CultureInfo.InvariantCulture))) : null,
    };

    /// <summary>The earliest of the clocks that have held event time through a notable silence, and the length of that silence.</summary>
    public (long Time, long Ticks)? HoldingSilence() => Own.Min(clock =>
        !IsIdle(clock) && SilenceOf(clock) is > NotableSilence and var ticks
            ? (Times[clock], ticks)
            : default((long, long)?));

    /// <summary>Adds one of the part's clocks to those of other parts.</summary>
    public SiloClock AddTo(SiloClock others, int clock)
    {
        var (time, idleTimeout) = (Times[clock], _timelines.SettingsOf(clock).IdleTimeout());
        var overdue = SilenceOf(clock) > idleTimeout ? SilenceOf(clock) : null;
        var hasTimeToShare = time != None || idleTimeout == Idleness.Never.Ticks;
        if (_isShared && overdue is null && hasTimeToShare)
            others = others.WithShared((_source * Times.Length) + clock, Math.Max(0, time));

        if (IsAwaited(clock) && IsIdle(clock))
            others = others with { ConfirmedAt = Math.Min(others.ConfirmedAt ?? long.MaxValue, _atEnd!.Value) };

        if (time == None)
        {
            // The part's first event may have any timestamp.
            var expectsEvents = !_isShared && !_hasEnded;
            var holds = _atEnd is null || (expectsEvents && !IsIdle(clock));
            return others with { IsHeld = others.IsHeld || holds };
        }

        if (IsIdle(clock))
            return others with { Idle = Math.Max(others.Idle ?? 0, time + (overdue ?? 0)) };

        return others with { Active = Math.Min(others.Active ?? long.MaxValue, time) };
    }

    /// <summary>Shared parts are kept by silos, and no epoch ends while one of those is unreachable.</summary>
    private bool IsAwaited(int clock) => !_isShared && _timelines.SettingsOf(clock).IdleTimeout() != Idleness.Never.Ticks;

    private long? SilenceOf(int clock) => _atEnd - _silentSince[clock];

    /// <summary>
    /// Some parts become idle after a second, because waiting for them is pointless. Without idleness, these are the shared and the ended
    /// parts. Otherwise they are the logs of dead silos, which every restart leaves behind.
    /// </summary>
    private bool IsIdle(int clock)
    {
        var idleTimeout = _timelines.SettingsOf(clock).IdleTimeout();
        var idlesEarly = idleTimeout == Idleness.Never.Ticks ? _isShared || _hasEnded : _isShared && _hasEnded;
        return SilenceOf(clock) > (idlesEarly ? TimeSpan.TicksPerSecond : idleTimeout);
    }
}
