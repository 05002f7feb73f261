using Cluster.Backup;
using Cluster.Client;
using Cluster.Data;
using Cluster.Files;
using Cluster.Graphs;
using Cluster.Learning;
using Cluster.Locks;
using Cluster.Locks.Session;
using Cluster.Membership;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Schedules;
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
/// The entry point to a cluster. In a script or console program, call <see cref="ConnectAsync"/>. In a hosted program, call
/// <c>services.AddCluster()</c> and inject the client. This type is thread-safe.
/// </summary>
public sealed class ClusterClient : IAsyncDisposable, IDisposable
{
    private IHost? _ownHost;

    /// <summary>
    /// Connects to the cluster configured in environment variables or <c>appsettings.json</c> (<c>Orleans:ClusterId</c>,
    /// <c>Orleans:Clustering:ProviderType</c> and related keys). If none is configured, connects to the local cluster described by the
    /// nearest <c>.cluster/client.json</c> in or above the working directory. Dispose the client to disconnect.
    /// </summary>
    /// <param name="configure">Sets options, overriding the configuration.</param>
    /// <param name="cancellationToken">Cancels the connection attempt.</param>
    /// <exception cref="ClusterException">
    /// No cluster is configured or found, or the configuration is incomplete. The message names what is missing.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">
    /// No silo responded within <see cref="ClusterClientOptions.ConnectTimeout"/>.
    /// </exception>
    public static async Task<ClusterClient> ConnectAsync(
        Action<ClusterClientOptions>? configure = null, CancellationToken cancellationToken = default)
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

    /// <summary>Creates a client from an Orleans grain factory, in a client process or inside a silo.</summary>
    public ClusterClient(IGrainFactory grains) : this(grains, LockSession.WithDefaults(grains))
    {
    }

    /// <summary>Creates a client that uses the given lock session.</summary>
    internal ClusterClient(IGrainFactory grains, LockSession locks) : this(
        grains,
        locks,
        new ClusterRegisters(grains, TimeProvider.System, new RegistersClientOptions(), (grains as IClusterClient)?.ServiceProvider
            .GetService<Serializer>()))
    {
    }

    internal ClusterClient(IGrainFactory grains, LockSession locks, ClusterRegisters registers, TransactionRunner? transactions = null)
    {
        ArgumentNullException.ThrowIfNull(grains);
        Grains = grains;
        Backups = new ClusterBackups(grains);
        Data = new ClusterData(grains);
        Files = new ClusterFiles(grains);
        Graphs = new ClusterGraphs(grains);
        Learning = new ClusterLearning(grains);
        Locks = new ClusterLocks(locks);
        Models = new ClusterModels(grains);
        Registers = registers;
        Sagas = new ClusterSagas(grains, registers);
        Schedules = new ClusterSchedules(grains);
        Silos = new ClusterSilos(grains);
        Sql = new ClusterSql(grains);
        Streams = new ClusterStreams(grains);
        Tables = new ClusterTables(grains);
        Transactions = new ClusterTransactions(
            transactions ?? new TransactionRunner(grains, registers, null, TimeProvider.System, NullLogger.Instance, locks.Id));
    }

    /// <summary>Gets the API for backing up, restoring and recovering the cluster's state.</summary>
    public ClusterBackups Backups { get; }

    /// <summary>Gets the API for partitioned data processing: pipelines, word counts and custom jobs.</summary>
    public ClusterData Data { get; }

    /// <summary>Gets the API for listing, uploading, downloading and deleting the files in stores.</summary>
    public ClusterFiles Files { get; }

    /// <summary>Gets the API for graph algorithms: PageRank, components, shortest paths, triangles and Pregel.</summary>
    public ClusterGraphs Graphs { get; }

    /// <summary>Gets the API for machine learning on tables that the silos read.</summary>
    public ClusterLearning Learning { get; }

    /// <summary>Gets the API for locks, semaphores and reader-writer locks with fencing tokens.</summary>
    public ClusterLocks Locks { get; }

    /// <summary>Gets the API for trained models that the silos store and serve.</summary>
    public ClusterModels Models { get; }

    /// <summary>Gets the API for replicated registers: linearizable reads, writes and compare-and-set on small named values.</summary>
    public ClusterRegisters Registers { get; }

    /// <summary>Gets the API for transactions across grains, whose writes take effect atomically.</summary>
    public ClusterTransactions Transactions { get; }

    /// <summary>Gets the API for sagas and try-confirm-cancel: multi-step transactions that are undone by compensations.</summary>
    public ClusterSagas Sagas { get; }

    /// <summary>Gets the API for schedules, which start sagas and run SQL statements at the ticks of a cron expression.</summary>
    public ClusterSchedules Schedules { get; }

    /// <summary>Gets the API for SQL queries over CSV, JSON, Parquet and Excel files.</summary>
    public ClusterSql Sql { get; }

    /// <summary>Gets the API for listing tables and views.</summary>
    public ClusterTables Tables { get; }

    /// <summary>Gets the API for streams: pipelines over unbounded inputs.</summary>
    public ClusterStreams Streams { get; }

    /// <summary>Gets the API for listing the cluster's silos and getting scaling advice.</summary>
    public ClusterSilos Silos { get; }

    /// <summary>Gets the Orleans grain factory, for calling your own grains.</summary>
    public IGrainFactory Grains { get; }

    /// <summary>
    /// Disconnects a client that was created by <see cref="ConnectAsync"/> and releases its locks. Has no effect on a client that belongs
    /// to a host.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        // The host disposes its services, including this client, so this method is reentered.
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
