using Cluster.Membership;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Cluster.Silo.Health;

/// <summary>Reports full disks, and whether grain storage and the membership store respond. It looks only while clients ask.</summary>
internal sealed class StorageStatus(
    IEnumerable<GrainDatabase> databases, IEnumerable<IDiskStatus> disks, MembershipStoreWatch membership, TimeProvider time)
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
        return _problem ?? (membership.Current is { } outage ? $"The membership store does not answer: {outage.Reason}" : null);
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
