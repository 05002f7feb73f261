using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// Removes the running groups that had no event for too long. A table of times has, for each group, the end of its last step with an event.
/// <para>
/// With event time, a group counts an event immediately, but only the watermark shows whether the group expired before that event. So each
/// step's pairs are also kept separately until the watermark reaches the step, and an expired group is rebuilt from its later steps. The
/// groups then depend only on the events and the watermark, not on the epoch boundaries.
/// </para>
/// </summary>
internal sealed class GroupExpiry(ExpirySettings settings)
{
    private readonly long _life = settings.Life();

    // No time in the table is earlier. Null while loaded groups may lack a time.
    private long? _earliest;

    /// <summary>The window of the table of times.</summary>
    public TimeWindow Times { get; } = TimeWindow.Forever with { Use = settings.ByEventTime ? PairUse.EventTimes : PairUse.ClockTimes };

    public bool ByEventTime => settings.ByEventTime;

    public void NoteLoad() => _earliest = null;

    /// <summary>Ends an epoch.</summary>
    /// <param name="groups">The running groups.</param>
    /// <param name="times">The table of times.</param>
    /// <param name="steps">The steps that the epoch before had not reached, and this epoch's.</param>
    /// <param name="now">The watermark, or the silo's clock.</param>
    /// <param name="rules">The rules.</param>
    public void Expire(WindowPairs groups, WindowPairs times, List<WindowPairs> steps, long now, StreamRules rules)
    {
        // For each group that expired, the time at which it last did.
        var expired = new PairTable();
        foreach (var index in ByEventTime ? [] : groups.ChangedGroups())
            Extend(times, groups.NameOf(index), settings.StepOf(now).End);

        foreach (var step in steps.Where(step => step.Window.ClosesAt <= now).OrderBy(step => step.Window.Start))
        {
            for (var index = 0; index < step.Count; index++)
            {
                if (Extend(times, step.NameOf(index), step.Window.End) <= step.Window.Start - _life && rules.ExpiresBetweenEvents)
                    expired.ValueOf(expired.FindOrAdd(step.NameOf(index), out _)) = step.Window.Start;
            }
        }

        if (_earliest is null && now > 0)
            Adopt(groups, times, now);

        if (_earliest <= now - _life)
            FindExpired(times, now, expired);

        if (expired.Count > 0)
            Restart(groups, expired, rules.KeepsEventsAfterExpiry ? steps : []);
    }

    private static void Restart(WindowPairs groups, PairTable expired, List<WindowPairs> steps)
    {
        List<int> pairs = [];
        Action<int> remove = groups.Remove;
        for (var group = 0; group < expired.Count; group++)
        {
            groups.FindGroup(expired.KeyOf(group), pairs);
            pairs.ForEach(remove);
        }

        foreach (var step in steps)
        {
            for (var index = 0; index < step.Count; index++)
            {
                if (expired.Find(step.NameOf(index)) is >= 0 and var group && expired.ValueOf(group) <= step.Window.Start)
                    groups.Fold(step.KeyOf(index), step.ValueOf(index));
            }
        }
    }

    /// <summary>Moves a group's time forward, and returns the time that it had.</summary>
    private long? Extend(WindowPairs times, ReadOnlySpan<byte> name, long time)
    {
        long? before = times.Find(name) is >= 0 and var index ? times.ValueOf(index) : null;
        if (before is null || before < time)
        {
            times.Set(name, time);
            _earliest = _earliest > time ? time : _earliest;
        }

        return before;
    }

    /// <summary>Gives the present time to the groups of a build without expiry, and to those that a rewind left in the future.</summary>
    private void Adopt(WindowPairs groups, WindowPairs times, long now)
    {
        foreach (var index in groups.All)
        {
            var time = times.Find(groups.NameOf(index));
            if (time < 0 || (ByEventTime && times.ValueOf(time) - _life > now))
                times.Set(groups.NameOf(index), now);
        }

        _earliest = long.MinValue;
    }

    /// <summary>All times are step boundaries, so this scan runs about once per step.</summary>
    private void FindExpired(WindowPairs times, long now, PairTable expired)
    {
        var earliest = long.MaxValue;
        foreach (var index in times.All)
        {
            if (times.ValueOf(index) <= now - _life)
            {
                expired.ValueOf(expired.FindOrAdd(times.KeyOf(index), out _)) = times.ValueOf(index) + _life;
                times.Remove(index);
            }
            else
            {
                earliest = Math.Min(earliest, times.ValueOf(index));
            }
        }

        _earliest = earliest;
    }
}
