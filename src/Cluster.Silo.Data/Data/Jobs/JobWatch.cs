using Cluster.Data;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Ensures that every unfinished job has a driver.</summary>
internal sealed class JobWatch(IGrainFactory grains, IClusterMembershipService membership, TimeProvider time, ILogger<JobGrain> logger)
    : DriverWatch<string>(membership, time)
{
    protected override Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) =>
        grains.GetGrain<IJobIndexGrain>(0).ListUnfinishedAsync(cancellationToken);

    protected override Task CallAsync(string name, CancellationToken cancellationToken) =>
        grains.GetGrain<IJobGrain>(name).GetStatusAsync(TimeSpan.Zero, cancellationToken);

    protected override void ListFailed(Exception exception) => logger.WatchFailed(exception);

    protected override void CallFailed(Exception exception, string name) => logger.ResumeFailed(exception, name);
}
