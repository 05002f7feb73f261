using Cluster.Membership;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Health;

/// <summary>Reports full disks, and whether grain storage and the membership store respond.</summary>
internal sealed class StorageStatus(
    IEnumerable<GrainDatabase> databases, IEnumerable<IDiskStatus> disks, MembershipStoreWatch membership, BackgroundClock clock,
    TimeProvider time, IFatalErrorHandler fatal) : SiloLoop(fatal)
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(3);

    /// <summary>A database that hangs must not make the silo look unresponsive. A later call reports it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(100);

    private readonly StorageHealthCheck _check = new(databases, time);
    private readonly Lock _gate = new();
    private Task? _ping;
    private long _pingedAt;
    private volatile string? _problem;

    /// <summary>Null unless automatic backups are configured.</summary>
    public BackupStatus? Backup { get; set; }

    public async Task<string?> GetProblemAsync()
    {
        await StartPing().WaitAsync(MaxWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return membership.Current is { } outage ? $"{_problem} The membership store does not answer: {outage.Reason}".Trim() : _problem;
    }

    /// <summary>A ping takes seconds to find a silent database, and a command such as <c>cluster status</c> asks only once.</summary>
    protected override async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await clock.WaitAsync(Schedule.GrainStorage, stopping);
            await StartPing().WaitAsync(stopping);
        }
    }

    /// <summary>Returns a completed task if a ping is running or recent.</summary>
    private Task StartPing()
    {
        lock (_gate)
        {
            if (_ping is not null && (!_ping.IsCompleted || time.GetElapsedTime(_pingedAt) < PingInterval))
                return Task.CompletedTask;

            _pingedAt = time.GetTimestamp();
            return _ping = Task.Run(async () =>
            {
                var result = await _check.CheckHealthAsync(new HealthCheckContext());
                _problem = result.Status == HealthStatus.Healthy
                    ? disks.Select(disk => disk.FindFullDisk()).FirstOrDefault(full => full is not null)
                    : result.Description;
            });
        }
    }
}
