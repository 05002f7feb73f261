namespace Cluster.Schedules;

/// <summary>Keeps and runs all schedules. Its key is 0. Methods that name a schedule return null or false if there is none.</summary>
[Alias("Cluster.Schedules.ISchedulerGrain")]
internal interface ISchedulerGrain : IGrainWithIntegerKey
{
    /// <param name="definition">The schedule.</param>
    /// <param name="folder">The folder against which a statement's relative paths are resolved.</param>
    /// <param name="ifMatch">The tag that the schedule must have, or null.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    [Alias("Set")]
    Task SetAsync(ScheduleDefinition definition, string folder, string? ifMatch, CancellationToken cancellationToken);

    [Alias("List"), Idempotent]
    Task<ScheduleStatus[]> ListAsync(CancellationToken cancellationToken);

    [Alias("Pause")]
    Task<bool> PauseAsync(string name, bool isPaused, string? ifMatch, CancellationToken cancellationToken);

    [Alias("Trigger"), Idempotent]
    Task<ScheduleRun?> TriggerAsync(
        string name, string request, DateTimeOffset? tick, string? ifMatch, CancellationToken cancellationToken);

    [Alias("Delete")]
    Task<bool> DeleteAsync(string name, string? ifMatch, CancellationToken cancellationToken);

    /// <summary>Activates the grain, and makes it read the schedules again.</summary>
    [Alias("Wake")]
    Task WakeAsync();
}
