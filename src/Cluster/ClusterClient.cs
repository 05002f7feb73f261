using Cluster.Backup;
using Cluster.Client;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Locks;
using Cluster.Locks.Session;
using Cluster.Membership;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Transactions;
using Cluster.Transactions.Running;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization;

namespace Cluster;

/// <summary>
/// The way into a cluster from any .NET program: <see cref="ConnectAsync"/> in a script or a console program, and in a program with a host register it with
/// <c>services.AddCluster()</c> and take it as a dependency. Safe for use by many threads at once.
/// </summary>
public sealed class ClusterClient : IAsyncDisposable, IDisposable
{
    private IHost? _ownHost;

    /// <summary>
    /// Connects to the cluster that environment variables or <c>appsettings.json</c> name (<c>Orleans:ClusterId</c>, <c>Orleans:Clustering:ProviderType</c> ...),
    /// or, when they name none, to the local cluster whose <c>.cluster/client.json</c> is nearest above the working directory. Disposing the client disconnects it.
    /// </summary>
    /// <param name="configure">Sets options, over what the configuration says.</param>
    /// <param name="cancellationToken">Gives up connecting.</param>
    /// <exception cref="ClusterException">No cluster is configured and none was found, or what is configured is incomplete; the message says what is missing.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answered within <see cref="ClusterClientOptions.ConnectTimeout"/>.</exception>
    public static async Task<ClusterClient> ConnectAsync(Action<ClusterClientOptions>? configure = null, CancellationToken cancellationToken = default)
    {
        var host = ClientHost.Build(configure);
        try
        {
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            var client = host.Services.GetRequiredService<ClusterClient>();
            client._ownHost = host;
            return client;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Creates a client over Orleans' grain factory, in a client process or inside a silo.</summary>
    public ClusterClient(IGrainFactory grains) : this(grains, LockSession.WithDefaults(grains))
    {
    }

    /// <summary>A client with a lock session of its own.</summary>
    internal ClusterClient(IGrainFactory grains, LockSession locks) : this(
        grains,
        locks,
        new ClusterRegisters(grains, TimeProvider.System, new RegistersClientOptions(), (grains as IClusterClient)?.ServiceProvider.GetService<Serializer>()))
    {
    }

    internal ClusterClient(IGrainFactory grains, LockSession locks, ClusterRegisters registers, TransactionRunner? transactions = null)
    {
        ArgumentNullException.ThrowIfNull(grains);
        Grains = grains;
        Backups = new ClusterBackups(grains);
        Data = new ClusterData(grains);
        Learning = new ClusterLearning(grains);
        Locks = new ClusterLocks(locks);
        Models = new ClusterModels(grains);
        Registers = registers;
        Sagas = new ClusterSagas(grains, registers);
        Silos = new ClusterSilos(grains);
        Sql = new ClusterSql(grains);
        Streams = new ClusterStreams(grains);
        Transactions = new ClusterTransactions(transactions ?? new TransactionRunner(grains, registers, null, TimeProvider.System, NullLogger.Instance, locks.Id));
    }

    /// <summary>Backup, restore and recovery of the cluster's state.</summary>
    public ClusterBackups Backups { get; }

    /// <summary>Partitioned data processing: word count and jobs of your own.</summary>
    public ClusterData Data { get; }

    /// <summary>Machine learning on tables that the silos read.</summary>
    public ClusterLearning Learning { get; }

    /// <summary>Locks, semaphores and reader-writer locks with fencing tokens.</summary>
    public ClusterLocks Locks { get; }

    /// <summary>Trained models that the silos keep and answer with.</summary>
    public ClusterModels Models { get; }

    /// <summary>Replicated registers: linearizable reads, writes and compare-and-set on small named values.</summary>
    public ClusterRegisters Registers { get; }

    /// <summary>Transactions over grains: all of what they write takes effect, or nothing.</summary>
    public ClusterTransactions Transactions { get; }

    /// <summary>Sagas and try-confirm-cancel: transactions in steps that are undone by compensations.</summary>
    public ClusterSagas Sagas { get; }

    /// <summary>SQL over CSV, JSON, Parquet and Excel files.</summary>
    public ClusterSql Sql { get; }

    /// <summary>Pipelines over inputs that do not end.</summary>
    public ClusterStreams Streams { get; }

    /// <summary>The silos of the cluster as membership sees them.</summary>
    public ClusterSilos Silos { get; }

    /// <summary>Orleans' own grain factory, for calling grains of your own.</summary>
    public IGrainFactory Grains { get; }

    /// <summary>Disconnects a client that <see cref="ConnectAsync"/> gave: its locks are released. Does nothing to one that belongs to a host.</summary>
    public async ValueTask DisposeAsync()
    {
        // The host disposes what it made, this client among it, once more.
        if (Interlocked.Exchange(ref _ownHost, null) is not { } host)
            return;
        await host.StopAsync().ConfigureAwait(false);
        await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        if (_ownHost is not null)
            Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();
    }
}
