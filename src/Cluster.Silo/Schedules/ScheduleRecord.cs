using System.Collections.Immutable;
using Cluster.Schedules;

namespace Cluster.Silo.Schedules;

/// <summary>
/// A schedule's durable state, and the rules by which it changes. A tick becomes a run in the same compare-and-set that moves
/// <see cref="Through"/> past it. Clocks therefore decide when a tick runs, but never how often.
/// </summary>
/// <param name="Definition">The schedule.</param>
/// <param name="Folder">The folder against which a statement's relative paths are resolved.</param>
/// <param name="Through">All ticks up to this moment have become runs, or never will.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Silo.Schedules.ScheduleRecord")]
internal sealed record ScheduleRecord(
    [property: Id(0)] ScheduleDefinition Definition, [property: Id(1)] string Folder, [property: Id(2)] DateTimeOffset Through)
{
    private const int MaxOpenRuns = 100;
    private const int MaxParallelRuns = 10;
    private const int KeptRuns = 20;
    private const int MaxMessageLength = 300;
    private const string Manual = "@manual-";

    /// <summary>Longer than the silos need to replace one that has crashed.</summary>
    private static readonly TimeSpan MissedAfter = TimeSpan.FromMinutes(1);

    [Id(3)]
    public bool IsPaused { get; init; }

    /// <summary>The oldest first.</summary>
    [Id(4)]
    public ImmutableList<ScheduleRun> Runs { get; init; } = [];

    /// <summary>The number of manual runs so far. <see cref="Runs"/> forgets them.</summary>
    [Id(5)]
    public long Triggers { get; init; }

    public string ETag => ETags.Of(Definition, IsPaused, Triggers);

    public DateTimeOffset? NextAt => IsPaused ? null : Ticks.Of(Definition).After(Through);

    /// <summary>Whether ticks have to wait before they can become runs. They may then count as missed.</summary>
    public bool IsFull => Runs.Count(run => !run.IsFinal) >= MaxOpenRuns;

    /// <summary>New times apply from now on.</summary>
    public ScheduleRecord Redefine(ScheduleDefinition definition, string folder, DateTimeOffset now)
    {
        var hasSameTimes = (definition.Cron, definition.TimeZone) == (Definition.Cron, Definition.TimeZone);
        return (hasSameTimes ? this : SkipTo(now)) with { Definition = definition, Folder = folder };
    }

    public ScheduleRecord Pause(bool isPaused, DateTimeOffset now) =>
        isPaused == IsPaused ? this : SkipTo(now) with { IsPaused = isPaused };

    public string IdOfTrigger(string request) => Definition.Name + Manual + request;

    public ScheduleRecord Trigger(string request, DateTimeOffset now) => Find(IdOfTrigger(request)) is not null ? this
        : IsFull ? throw new ClusterException($"The schedule {Definition.Name} has {MaxOpenRuns} runs that have not ended. Wait for them.")
        : Add(new ScheduleRun(IdOfTrigger(request), now, ScheduleRunState.Waiting)) with { Triggers = Triggers + 1 };

    public ScheduleRun? Find(string id) => Runs.Find(run => run.Id == id);

    /// <summary>Turns the ticks that are due into runs, and marks those as running whose turn has come.</summary>
    public ScheduleRecord Advance(DateTimeOffset now) => (IsPaused ? this : ClaimTicks(now)).StartRuns();

    /// <summary>Changes a run, unless it has ended.</summary>
    public ScheduleRecord Update(string id, Func<ScheduleRun, ScheduleRun> change)
    {
        if (Find(id) is not { IsFinal: false } run)
            return this;
        var changed = change(run);
        changed = changed with
        {
            Work = changed.IsFinal ? null : changed.Work,
            Message = changed.Message?.Length > MaxMessageLength ? changed.Message[..MaxMessageLength] + "…" : changed.Message,
        };
        return changed == run ? this : (this with { Runs = Runs.Replace(run, changed) }).Trim(keep: changed);
    }

    private ScheduleRecord SkipTo(DateTimeOffset now) => now > Through ? this with { Through = now } : this;

    private ScheduleRecord ClaimTicks(DateTimeOffset now)
    {
        var ticks = Ticks.Of(Definition);
        var record = Definition.Missed == MissedTicks.RunAll ? this : SkipMissed(ticks, now);

        // Only a run that was there before counts, so that ticks that a short outage has delayed do not overlap each other.
        var overlaps = Definition.Overlapping == OverlappingTicks.Skip && Runs.Exists(run => !run.IsFinal);
        while (!record.IsFull && ticks.After(record.Through) is { } tick && tick <= now)
        {
            var isOwed = Definition.Missed == MissedTicks.RunAll && now - tick > MissedAfter;
            record = record.Claim(tick, overlaps && !isOwed ? "An earlier run had not ended." : null);
        }

        return record;
    }

    /// <summary>Records all missed ticks as one skipped run.</summary>
    private ScheduleRecord SkipMissed(Ticks ticks, DateTimeOffset now)
    {
        var (last, count) = (Through, 0);
        while (ticks.After(last) is { } tick && now - tick > MissedAfter)
        {
            if (Definition.Missed == MissedTicks.RunLast && !(ticks.After(tick) <= now))
                break;
            (last, count) = (tick, count + 1);
        }

        return count switch
        {
            0 => this,
            1 => Claim(last, "The tick was missed."),
            _ => Claim(last, $"This tick and the {count - 1:N0} before it were missed."),
        };
    }

    private ScheduleRecord Claim(DateTimeOffset tick, string? whySkipped)
    {
        var state = whySkipped is null ? ScheduleRunState.Waiting : ScheduleRunState.Skipped;
        var run = new ScheduleRun($"{Definition.Name}@{tick.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}", tick, state) { Message = whySkipped };
        return Add(run) with { Through = tick };
    }

    private ScheduleRecord StartRuns()
    {
        var room = (Definition.Overlapping == OverlappingTicks.Allow ? MaxParallelRuns : 1)
            - Runs.Count(run => run.State == ScheduleRunState.Running);
        return Runs.Where(MayStart).Take(room).Aggregate(
            this, (record, next) => record.Update(next.Id, run => run with { State = ScheduleRunState.Running, Work = Definition }));
    }

    private bool MayStart(ScheduleRun run) =>
        run.State == ScheduleRunState.Waiting && (!IsPaused || run.Id.Contains(Manual, StringComparison.Ordinal));

    private ScheduleRecord Add(ScheduleRun run) => (this with { Runs = Runs.Add(run) }).Trim(keep: run);

    /// <summary>The last run that did any work stays too, so that the ticks that overlapped a long run do not hide its outcome.</summary>
    private ScheduleRecord Trim(ScheduleRun keep)
    {
        var lastWork = Runs.FindLast(run => run is { IsFinal: true, State: not ScheduleRunState.Skipped });
        var excess = Runs.Count(run => run.IsFinal) - KeptRuns;
        return this with { Runs = Runs.RemoveRange(Runs.Where(run => run.IsFinal).Except([keep, lastWork!]).Take(excess)) };
    }
}
