using Cluster.Registers.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Metadata;
using Orleans.Runtime;

namespace Cluster.OrleansTransactions;

/// <summary>Moves all states back to their old storage, if the options say so. Each silo goes over the grain classes that it has.</summary>
internal sealed partial class StateExport(
    IOptions<OrleansTransactionsOptions> options, IGrainFactory grains, GrainClassMap classes, TimeProvider time,
    ILogger<StateExport> logger) : BackgroundService
{
    private const int MaxConcurrentGrains = 32;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private int _moved;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Value.OldStorage != OldStorageUse.Export)
            return;
        var retry = Retry.Always(time, failure => LogFailed(logger, failure, RetryDelay)).Every(RetryDelay);
        for (var shard = 0; shard < RegisterShards.Durable; shard++)
            await retry.RunAsync(() => ExportAsync(shard, stoppingToken), stoppingToken).ConfigureAwait(false);

        LogComplete(logger, _moved);
    }

    [LoggerMessage(1, LogLevel.Warning, "The export of transactional states is not complete; trying again in {Delay}.")]
    private static partial void LogFailed(ILogger logger, Exception exception, TimeSpan delay);

    [LoggerMessage(2, LogLevel.Warning, "The export of transactional states is complete: this silo moved {Count}. "
        + "Once every silo has logged this, stop them all and start them with UseTransactions().")]
    private static partial void LogComplete(ILogger logger, int count);

    private async Task ExportAsync(int shard, CancellationToken stopping)
    {
        var (inspector, after) = (grains.GetGrain<IRegisterInspector>(0), "");
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentGrains, CancellationToken = stopping };
        while (await inspector.ListReservedAsync(shard, ReservedNames.Participants, after).ConfigureAwait(false) is [.., var last] names)
        {
            await Parallel.ForEachAsync(names, parallel, (name, _) => ExportAsync(name[ReservedNames.Participants.Length..]))
                .ConfigureAwait(false);
            after = last;
        }
    }

    private async ValueTask ExportAsync(string participant)
    {
        if (!GrainId.TryParse(participant, out var grain) || !classes.TryGetGrainClass(grain.Type, out _))
            return;
        Interlocked.Add(ref _moved, await grains.GetGrain(grain).AsReference<IOldStorageExtension>().ExportAsync().ConfigureAwait(false));
    }
}
