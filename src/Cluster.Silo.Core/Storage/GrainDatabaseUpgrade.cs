using System.Data.Common;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Silo.Storage;

/// <summary>Migrates the grain databases to this version's format at silo startup, before any grain reads them.</summary>
internal sealed partial class GrainDatabaseUpgrade(
    IEnumerable<GrainDatabase> databases, TimeProvider time, ILogger<GrainDatabaseUpgrade> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Leaves one stage free for applying a restore before the register log opens.</summary>
    public const int Stage = ServiceLifecycleStage.RuntimeStorageServices - 2;

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(GrainDatabaseUpgrade), Stage, UpgradeAllAsync);

    private async Task UpgradeAllAsync(CancellationToken cancellationToken)
    {
        foreach (var database in databases)
            await UpgradeAsync(database, cancellationToken);
    }

    private async Task UpgradeAsync(GrainDatabase database, CancellationToken cancellationToken)
    {
        var retry = new Retry(time, e => e is DbException failure && database.IsTransient(failure))
        {
            Within = RetryTimeout,
            OnRetry = failure => LogRetrying(logger, database.Name, database.Kind, failure.Message),
        };
        try
        {
            await retry.Every(Pause).RunAsync(() => database.UpgradeAsync(cancellationToken), cancellationToken);
            LogReady(logger, database.Name, database.Kind);
        }
        catch (DbException failure)
        {
            throw new ClusterException($"Grain storage '{database.Name}' ({database.Kind}) cannot be used: {failure.Message}", failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Grain storage '{Name}' ({Kind}) is ready")]
    private static partial void LogReady(ILogger logger, string name, string kind);

    [LoggerMessage(Level = LogLevel.Information, Message = "Grain storage '{Name}' ({Kind}) does not answer yet: {Reason}")]
    private static partial void LogRetrying(ILogger logger, string name, string kind, string reason);
}
