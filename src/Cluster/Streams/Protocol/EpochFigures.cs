namespace Cluster.Streams.Protocol;

/// <summary>A silo's read statistics for one epoch, in ticks.</summary>
/// <param name="Length">The epoch's length.</param>
/// <param name="Blocked">How long back-pressure kept the silo from reading.</param>
/// <param name="Lag">For how long a part has had unread events.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.ReadingReport")]
internal readonly record struct ReadingReport([property: Id(0)] long Length, [property: Id(1)] long Blocked, [property: Id(2)] long Lag)
{
    public double BackPressure => Math.Clamp((double)Blocked / Length, 0, 1);

    public double PerSecond(long items) => items / new TimeSpan(Length).TotalSeconds;
}

/// <summary>A task's statistics for one epoch on one silo.</summary>
/// <param name="Items">The events that the silo read, or the pairs that it made for the task.</param>
/// <param name="Entries">The entries of the task's state.</param>
/// <param name="Delay">The ticks from the end of the epoch until the task had sealed it.</param>
/// <param name="BackPressure">The fraction of the epoch during which the silo waited for the task.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.StageReport")]
internal readonly record struct StageReport(
    [property: Id(0)] long Items, [property: Id(1)] long Entries, [property: Id(2)] long Delay, [property: Id(3)] double BackPressure);

/// <summary>Measures how long reading, a task or a sink is blocked during each epoch.</summary>
internal sealed class ReadingMeter(Func<long> clock)
{
    private long _began = clock();
    private long? _blockedSince;
    private long _blocked;

    public ReadingReport Last { get; private set; }

    public bool IsBlocked => _blockedSince is not null;

    public void Note(bool isBlocked)
    {
        var now = clock();
        _blocked += now - (_blockedSince ?? now);
        _blockedSince = isBlocked ? now : null;
    }

    public void EndEpoch(long? behindSince = null)
    {
        Note(IsBlocked);
        var now = clock();
        Last = new ReadingReport(Math.Max(1, now - _began), _blocked, now - (behindSince ?? now));
        (_began, _blocked) = (now, 0);
    }
}

/// <summary>Counts the events that contributed to no result, by reason, and the predictions that had warnings.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.EventCounts")]
internal readonly record struct EventCounts(
    [property: Id(0)] long Late,
    [property: Id(1)] long LateByIdleness,
    [property: Id(2)] long Filtered,
    [property: Id(3)] long SetAside,
    [property: Id(4)] DeadLetter? LastSetAside,
    [property: Id(5)] long Warned,
    [property: Id(6)] string? LastWarning)
{
    public static EventCounts operator +(EventCounts first, EventCounts next) => new(
        first.Late + next.Late,
        first.LateByIdleness + next.LateByIdleness,
        first.Filtered + next.Filtered,
        first.SetAside + next.SetAside,
        next.LastSetAside ?? first.LastSetAside,
        first.Warned + next.Warned,
        next.LastWarning ?? first.LastWarning);
}
