using Cluster.Data;
using Cluster.Silo.Data.Jobs;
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
        return [.. options.OfType<JobOptions>().Select(job => JobSpecs.Of(job).Assembly)];
    }
}

/// <summary>Deletes unused builds.</summary>
internal sealed class BuildSweeper(BuildStore store, IEnumerable<IBuildUsers> users, TimeProvider time, ILogger<BuildSweeper> logger)
    : HourlySweep("Unused uploads", time, logger)
{
    public override Task SweepAsync(CancellationToken cancellationToken) => store.SweepAsync(async () =>
        [.. (await Task.WhenAll(users.Select(kind => kind.ListAssembliesAsync(cancellationToken)))).SelectMany(names => names)]);
}

internal static partial class UploadLog
{
    [LoggerMessage(2, LogLevel.Information, "Silo {Silo} did not report which assemblies it lacks.")]
    public static partial void OfferUnanswered(this ILogger logger, Exception exception, SiloAddress silo);
}
