using Cluster.Schedules;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Schedules;

/// <summary>Changes and runs the schedules. All state is in their records, so a second activation does no harm.</summary>
[Reentrant]
[GrainType("scheduler")]
internal sealed partial class SchedulerGrain(ScheduleStore store, ScheduledWork work, TimeProvider time, ILogger<SchedulerGrain> logger)
    : Grain, ISchedulerGrain, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);

    /// <summary>Timers do not follow the wall clock, which may be set.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopping = new();
    private readonly HashSet<string> _running = new(StringComparer.Ordinal);
    private IGrainTimer _timer = null!;
    private bool _isStepRequested;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var never = Timeout.InfiniteTimeSpan;
        _timer = this.RegisterGrainTimer(StepAsync, new GrainTimerCreationOptions(never, never) { Interleave = true, KeepAlive = true });
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => _stopping.CancelAsync();

    public void Dispose() => _stopping.Dispose();

    public async Task SetAsync(ScheduleDefinition definition, string folder, string? ifMatch, CancellationToken cancellationToken)
    {
        await work.CheckAsync(definition, time.GetUtcNow(), cancellationToken);
        await store.SetAsync(definition, folder, ifMatch, cancellationToken);
        await WakeAsync();
    }

    public async Task<ScheduleStatus[]> ListAsync(CancellationToken cancellationToken) =>
        [.. (await store.ListAsync(cancellationToken)).Select(record => record.StatusAt(time.GetUtcNow()))];

    public async Task<bool> PauseAsync(string name, bool isPaused, string? ifMatch, CancellationToken cancellationToken) =>
        await ChangeAsync(name, ifMatch, record => record.Pause(isPaused, time.GetUtcNow()), cancellationToken) is not null;

    public async Task<ScheduleRun?> TriggerAsync(
        string name, string request, DateTimeOffset? tick, string? ifMatch, CancellationToken cancellationToken)
    {
        var changed = await ChangeAsync(name, ifMatch, record => record.Trigger(request, time.GetUtcNow(), tick), cancellationToken);
        return changed?.Find(changed.IdOfTrigger(request, tick));
    }

    public Task<bool> DeleteAsync(string name, string? ifMatch, CancellationToken cancellationToken) =>
        store.DeleteAsync(name, ifMatch, cancellationToken);

    public Task WakeAsync()
    {
        _isStepRequested = true;
        _timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    [LoggerMessage(1, LogLevel.Warning, "The schedules could not be advanced; trying again.")]
    private static partial void LogStepFailed(ILogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Warning, "The run {Run} was interrupted, and will be tried again.")]
    private static partial void LogInterrupted(ILogger logger, Exception exception, string run);

    [LoggerMessage(EventId = 3, Message = "The run {Run} has ended: {State}. {Message}")]
    private static partial void LogEnded(ILogger logger, LogLevel level, string run, ScheduleRunState state, string? message);

    private async Task<ScheduleRecord?> ChangeAsync(
        string name, string? ifMatch, Func<ScheduleRecord, ScheduleRecord> change, CancellationToken cancellationToken)
    {
        var changed = await store.UpdateAsync(name, ChangeIfMatching, cancellationToken);
        await WakeAsync();
        return changed;

        // A client repeats a call whose reply is late. The repetition changes nothing, and must succeed.
        ScheduleRecord ChangeIfMatching(ScheduleRecord record)
        {
            var next = change(record);
            ETags.Check(ReferenceEquals(next, record) ? null : ifMatch, record.ETag, $"schedule {name}");
            return next;
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        _isStepRequested = false;
        TimeSpan pause;
        try
        {
            var next = await Task.WhenAll((await store.ListAsync(cancellationToken)).Select(read => AdvanceAsync(read, cancellationToken)));
            pause = next.Length == 0 ? Timeout.InfiniteTimeSpan : PauseUntil(next.Min());
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            LogStepFailed(logger, failure);
            pause = RetryDelay;
        }

        _timer.Change(_isStepRequested ? TimeSpan.Zero : pause, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan PauseUntil(DateTimeOffset? tick) =>
        TimeSpan.FromTicks(Math.Clamp(((tick - time.GetUtcNow()) ?? MaxPause).Ticks, TimeSpan.TicksPerMillisecond, MaxPause.Ticks));

    /// <summary>Returns when the schedule next needs a step, or null if only the end of a run or a change can make one necessary.</summary>
    private async Task<DateTimeOffset?> AdvanceAsync(ScheduleRecord read, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var record = ReferenceEquals(read.Advance(now), read)
            ? read
            : await store.UpdateAsync(read.Definition.Name, stored => stored.Advance(now), cancellationToken);
        foreach (var run in record?.Runs.Where(run => run.State == ScheduleRunState.Running) ?? [])
        {
            if (_running.Add(run.Id))
                RunAsync(record!.Definition.Name, run.Id, _stopping.Token).Ignore();
        }

        return record is { IsFull: false } ? record.NextAt : null;
    }

    private async Task RunAsync(string name, string id, CancellationToken stopping)
    {
        string? problem = null;
        var retry = Retry.Always(time, failure =>
        {
            LogInterrupted(logger, failure, id);
            problem = $"Trying again: {failure.Message}";
        });
        await (retry with { Delay = RetryDelay, MaxDelay = MaxRetryDelay })
            .RunAsync(() => TryRunAsync(name, id, problem, stopping), stopping);

        _running.Remove(id);
        await WakeAsync();
    }

    /// <summary>Does one step. Reads the run again, because another attempt may have marked, advanced or ended it.</summary>
    private async Task TryRunAsync(string name, string id, string? problem, CancellationToken stopping)
    {
        var record = await store.UpdateAsync(name, stored => stored.Update(id, run => run with { Message = problem }), stopping);
        if (record?.Find(id) is not { IsFinal: false } open)
            return;
        var next = await work.RunAsync(open, record.Folder, stopping);
        await store.UpdateAsync(name, stored => stored.EndStep(open, next, time.GetUtcNow()), stopping);
        var level = next.State == ScheduleRunState.Succeeded ? LogLevel.Information : LogLevel.Warning;
        if (next.IsFinal)
            LogEnded(logger, level, id, next.State, next.Message);
    }
}
