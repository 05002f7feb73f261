namespace Cluster.Dashboard.Live;

/// <summary>Reads the job list twice a second while a job is running, and every two seconds otherwise.</summary>
internal sealed class JobWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<JobWatch> logger)
    : PollingWatch<IReadOnlyList<JobStatus>>(cluster, live.Jobs, keptReadings: null, time, logger)
{
    private const int MaxListed = 100;

    protected override TimeSpan Pause =>
        live.Jobs.Current is { Problem: null, Value: { } jobs } && jobs.Any(job => !job.IsFinal) ? Period / 2 : Period * 2;

    protected override async Task<IReadOnlyList<JobStatus>> ReadAsync(ClusterClient client, CancellationToken cancellationToken) =>
        await client.Data.ListAsync(MaxListed, cancellationToken);

    protected override void Record(DateTimeOffset now, IReadOnlyList<JobStatus> reading) => live.JobHistory.Add(now, reading);
}
