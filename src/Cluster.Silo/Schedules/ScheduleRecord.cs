using System.Collections.Immutable;
using System.Globalization;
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

    private static readonly TimeSpan MaxOverdue = TimeSpan.FromHours(1);

    [Id(3)]
    public bool IsPaused { get; init; }

    /// <summary>The oldest first.</summary>
    [Id(4)]
    public ImmutableList<ScheduleRun> Runs { get; init; } = [];

    /// <summary>The number of manual runs so far. <see cref="Runs"/> forgets them.</summary>
    [Id(5)]
    public long Triggers { get; init; }

    [Id(6)]
    public DateTimeOffset? SucceededAt { get; init; }

    /// <summary>The last success, pause or change of times. The ticks after it should lead to a success.</summary>
    [Id(7)]
    public DateTimeOffset? SettledAt { get; init; }

    /// <summary>A record from before <see cref="SucceededAt"/> knows only when its runs were due.</summary>
    public DateTimeOffset? LastSuccess => SucceededAt ?? Runs.FindLast(run => run.State == ScheduleRunState.Succeeded)?.DueAt;

    /// <summary>A run that is being tried again, or else the last one that did any work, unless it succeeded.</summary>
    public ScheduleRun? FailedRun => Runs.Find(run => run is { State: ScheduleRunState.Running, IsLaunched: false, Message: not null })
        ?? (LastWork is { State: not ScheduleRunState.Succeeded } last ? last : null);

    public string ETag => ETags.Of(Definition, IsPaused, Triggers);

    public DateTimeOffset? NextAt => IsPaused ? null : Ticks.Of(Definition).After(Through);

    /// <summary>Whether ticks have to wait before they can become runs. They may then count as missed.</summary>
    public bool IsFull => Runs.Count(run => !run.IsFinal) >= MaxOpenRuns;

    private ScheduleRun? LastWork => Runs.FindLast(run => run is { IsFinal: true, State: not ScheduleRunState.Skipped });

    /// <summary>The time since the second tick without a success. The first tick's run has until then to end.</summary>
    public TimeSpan OverdueBy(DateTimeOffset now)
    {
        var ticks = Ticks.Of(Definition);
        var second = ticks.After(SettledAt ?? Through) is { } first ? ticks.After(first) : null;
        return !IsPaused && second < now ? now - second.Value : TimeSpan.Zero;
    }

    public ScheduleStatus StatusAt(DateTimeOffset now) => new(Definition, IsPaused, NextAt, Runs.Reverse().ToArray())
    {
        ETag = ETag,
        SucceededAt = LastSuccess,
        Problem = FailedRun is { } run ? $"The run {run.Id} has not succeeded. {run.Message}"
            : OverdueBy(now) > MaxOverdue ? $"No run has succeeded since {SettledAt ?? Through:u}."
            : null,
    };

    /// <summary>New times apply from now on.</summary>
    public ScheduleRecord Redefine(ScheduleDefinition definition, string folder, DateTimeOffset now)
    {
        var hasSameTimes = (definition.Cron, definition.TimeZone) == (Definition.Cron, Definition.TimeZone);
        return (hasSameTimes ? this : SkipTo(now)) with { Definition = definition, Folder = folder };
    }

    public ScheduleRecord Pause(bool isPaused, DateTimeOffset now) =>
        isPaused == IsPaused ? this : SkipTo(now) with { IsPaused = isPaused };

    /// <summary>A saga learns its tick only from the run's ID.</summary>
    public string IdOfTrigger(string request, DateTimeOffset? tick) =>
        Definition.Name + Manual + (tick is { } named ? $"{TextOf(named)}-{request}" : request);

    public ScheduleRecord Trigger(string request, DateTimeOffset now, DateTimeOffset? tick = null)
    {
        var id = IdOfTrigger(request, tick);
        if (Find(id) is not null)
            return this;
        if (IsFull)
            throw new ClusterException($"The schedule {Definition.Name} has {MaxOpenRuns} runs that have not ended. Wait for them.");
        var run = new ScheduleRun(id, tick is { } named ? CheckTick(named, now) : now, ScheduleRunState.Waiting);
        return Add(run) with { Triggers = Triggers + 1 };
    }

    public ScheduleRun? Find(string id) => Runs.Find(run => run.Id == id);

    /// <summary>Returns the stored run, unless it has ended or moved on to another statement.</summary>
    public ScheduleRun? FindAtStepOf(ScheduleRun run) =>
        Find(run.Id) is { IsFinal: false } stored && stored.Step == run.Step ? stored : null;

    /// <summary>Records the outcome of a step, unless another silo has done so.</summary>
    public ScheduleRecord EndStep(ScheduleRun before, ScheduleRun after, DateTimeOffset now)
    {
        if (FindAtStepOf(before) is null)
            return this;
        var record = Update(before.Id, _ => after);
        return after.State == ScheduleRunState.Succeeded ? record with { SucceededAt = now, SettledAt = now } : record;
    }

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
            Message = Shorten(changed.Message),
            Warnings = changed.IsFinal ? null : Shorten(changed.Warnings),
        };
        return changed == run ? this : (this with { Runs = Runs.Replace(run, changed) }).Trim(keep: changed);
    }

    private static string? Shorten(string? text) => text?.Length > MaxMessageLength ? text[..MaxMessageLength] + "…" : text;

    private static string TextOf(DateTimeOffset tick) => tick.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Another time, such as midnight in the wrong zone, would make a statement compute a day that no tick ever has.</summary>
    private DateTimeOffset CheckTick(DateTimeOffset tick, DateTimeOffset now)
    {
        if (tick > now || tick < DateTimeOffset.UnixEpoch)
            throw new ArgumentException($"The tick {tick:s}Z has not come yet, or lies before 1970. Name a past tick.");

        var next = Ticks.Of(Definition).After(tick.AddTicks(-1));
        return next == tick
            ? tick
            : throw new ArgumentException($"{tick:s}Z is not a tick of the schedule {Definition.Name}. The first after it is {next:s}Z.");
    }

    private ScheduleRecord SkipTo(DateTimeOffset now) => now > Through ? this with { Through = now, SettledAt = now } : this;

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
        var run = new ScheduleRun($"{Definition.Name}@{TextOf(tick)}", tick, state) { Message = whySkipped };
        return Add(run) with { Through = tick, SettledAt = SettledAt ?? Through };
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
        var excess = Runs.Count(run => run.IsFinal) - KeptRuns;
        return this with { Runs = Runs.RemoveRange(Runs.Where(run => run.IsFinal).Except([keep, LastWork!]).Take(excess)) };
    }
}
