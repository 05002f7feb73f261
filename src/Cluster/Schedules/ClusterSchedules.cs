namespace Cluster.Schedules;

/// <summary>
/// Manages schedules, which start a saga or run SQL statements at the ticks of a cron expression. The silos run each tick once, whichever
/// of them crash.
/// <code>
/// await cluster.Schedules.SetAsync(new("nightly", "0 2 * * *") { TimeZone = "Europe/Berlin", Sql = "OPTIMIZE sales" });
/// </code>
/// </summary>
public sealed class ClusterSchedules
{
    private readonly IGrainFactory _grains;

    internal ClusterSchedules(IGrainFactory grains) => _grains = grains;

    private ISchedulerGrain Scheduler => _grains.GetGrain<ISchedulerGrain>(0);

    private string? Seen { get; init; }

    /// <summary>
    /// Returns a handle that sets, pauses, resumes, triggers or deletes a schedule only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>.
    /// </summary>
    /// <param name="eTag">The <see cref="ScheduleStatus.ETag"/> that you saw, <c>none</c> for no schedule, or null for any state.</param>
    public ClusterSchedules IfMatch(string? eTag) => new(_grains) { Seen = eTag };

    /// <summary>Creates a schedule, or replaces its definition. A paused schedule stays paused, and started runs do not change.</summary>
    /// <exception cref="ArgumentException">The definition is not valid, or the cluster has 500 schedules.</exception>
    /// <exception cref="AccessDeniedException">The silos have access rules, and this program is not a developer.</exception>
    public Task SetAsync(ScheduleDefinition definition, CancellationToken cancellationToken = default) =>
        SetWithFolderAsync(definition, folder: null, cancellationToken);

    /// <summary>Lists the schedules by name.</summary>
    public async Task<IReadOnlyList<ScheduleStatus>> ListAsync(CancellationToken cancellationToken = default) =>
        await Scheduler.ListAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Pauses a schedule. Runs in progress continue. Ticks during the pause never run, and do not count as missed.</summary>
    /// <exception cref="ArgumentException">There is no such schedule.</exception>
    public Task PauseAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSchedules));
        return RequireAsync(name, Scheduler.PauseAsync(name, isPaused: true, Seen, cancellationToken));
    }

    /// <summary>Resumes a paused schedule with its next tick.</summary>
    /// <exception cref="ArgumentException">There is no such schedule.</exception>
    public Task ResumeAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSchedules));
        return RequireAsync(name, Scheduler.PauseAsync(name, isPaused: false, Seen, cancellationToken));
    }

    /// <summary>Adds a run now, also to a paused schedule. It waits for earlier runs unless the schedule allows overlaps.</summary>
    /// <exception cref="ArgumentException">There is no such schedule.</exception>
    /// <exception cref="ClusterException">A hundred runs of the schedule have not ended.</exception>
    public Task<ScheduleRun> TriggerAsync(string name, CancellationToken cancellationToken = default) =>
        AddRunAsync(name, tick: null, cancellationToken);

    /// <summary>Adds a run for an earlier tick, which statements get as <c>$tick</c>. It runs even if that tick has run before.</summary>
    /// <exception cref="ArgumentException">There is no such schedule, or the time is not one of its past ticks.</exception>
    /// <exception cref="ClusterException">A hundred runs of the schedule have not ended.</exception>
    public Task<ScheduleRun> TriggerAsync(string name, DateTimeOffset tick, CancellationToken cancellationToken = default) =>
        AddRunAsync(name, tick.ToUniversalTime(), cancellationToken);

    /// <summary>Deletes a schedule. Runs in progress continue, but one of several statements ends before its next commit.</summary>
    /// <exception cref="ArgumentException">There is no such schedule.</exception>
    public Task DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSchedules));
        return RequireAsync(name, Scheduler.DeleteAsync(name, Seen, cancellationToken));
    }

    /// <summary>Sets a schedule whose relative paths are resolved against a folder, or else against the working directory.</summary>
    internal Task SetWithFolderAsync(ScheduleDefinition definition, string? folder, CancellationToken cancellationToken)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSchedules));
        ArgumentNullException.ThrowIfNull(definition);
        return Scheduler.SetAsync(definition, folder ?? Environment.CurrentDirectory, Seen, cancellationToken);
    }

    internal static ArgumentException Unknown(string name) => new($"There is no schedule '{name}'. 'cluster schedule list' shows them.");

    private static async Task RequireAsync(string name, Task<bool> existed)
    {
        if (!await existed.ConfigureAwait(false))
            throw Unknown(name);
    }

    private async Task<ScheduleRun> AddRunAsync(string name, DateTimeOffset? tick, CancellationToken cancellationToken)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSchedules));
        return await Scheduler.TriggerAsync(name, Guid.NewGuid().ToString("N")[..12], tick, Seen, cancellationToken).ConfigureAwait(false)
            ?? throw Unknown(name);
    }
}
