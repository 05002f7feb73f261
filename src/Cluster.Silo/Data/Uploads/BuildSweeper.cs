using Cluster.Data;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Data.Uploads;

/// <summary>A kind of work that names uploaded builds.</summary>
internal interface IBuildUsers
{
    /// <summary>The assemblies that the work needs. Throws if the list could be incomplete.</summary>
    Task<string?[]> ListAssembliesAsync(CancellationToken cancellationToken);
}

/// <summary>The jobs that have not ended.</summary>
internal sealed class JobBuilds(IGrainFactory grains) : IBuildUsers
{
    public async Task<string?[]> ListAssembliesAsync(CancellationToken cancellationToken)
    {
        var jobs = await grains.GetGrain<IJobIndexGrain>(0).ListUnfinishedAsync(cancellationToken);
        var options = await Task.WhenAll(jobs.Select(job => grains.GetGrain<IJobGrain>(job).GetOptionsAsync(cancellationToken)));
        return [.. options.OfType<MapReduceOptions>().Select(own => own.Assembly)];
    }
}

/// <summary>Deletes unused builds and temporary files, soon after the silo's start and then every hour. One silo would be enough.</summary>
internal sealed class BuildSweeper(
    BuildStore store, IEnumerable<IBuildUsers> users, TimeProvider time, ILogger<BuildSweeper> logger, FileStores? stores = null)
    : BackgroundService
{
    public Task SweepAsync(CancellationToken cancellationToken) => Task.WhenAll(
        store.SweepAsync(async () =>
            [.. (await Task.WhenAll(users.Select(kind => kind.ListAssembliesAsync(cancellationToken)))).SelectMany(names => names)]),
        stores is null ? Task.CompletedTask : TemporaryFiles.DeleteExpiredAsync(stores, time.GetUtcNow(), cancellationToken));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var pause = TimeSpan.FromMinutes(1); !stoppingToken.IsCancellationRequested; pause = TimeSpan.FromHours(1))
        {
            try
            {
                await Task.Delay(pause, time, stoppingToken);
                await SweepAsync(stoppingToken).WaitAsync(stoppingToken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                // The silo is stopping.
            }
            catch (Exception e)
            {
                // The next sweep retries.
                logger.SweepFailed(e);
            }
        }
    }
}

internal static partial class UploadLog
{
    [LoggerMessage(1, LogLevel.Warning, "Unused uploads or temporary files could not be deleted; trying again in an hour.")]
    public static partial void SweepFailed(this ILogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Information, "Silo {Silo} did not report which assemblies it lacks.")]
    public static partial void OfferUnanswered(this ILogger logger, Exception exception, SiloAddress silo);
}
