using Cluster.Silo;
using Cluster.Silo.Compute;
using Cluster.Silo.Messaging;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Workers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.TestingHost;

namespace Cluster.Tests.Sql;

/// <summary>Two in-process silos with SQL enabled, and a client.</summary>
public class SqlCluster : IAsyncLifetime
{
    private readonly TemporaryFolder _store = new();

    public ClusterClient Client { get; private set; } = null!;

    internal InProcessTestCluster Silos { get; private set; } = null!;

    /// <summary>Whether the test kills a silo. Timeouts are short only then, because a machine stall can trigger them too.</summary>
    internal bool LosesASilo { get; init; }

    internal short SiloCount { get; init; } = 2;

    /// <summary>Overrides each silo's services after all other configuration.</summary>
    internal Action<IServiceCollection> Services { get; init; } = _ => { };

    /// <summary>Whether the client has the deadlines and retries that <c>AddCluster</c> gives to an application.</summary>
    internal bool HasDeadlines { get; init; }

    /// <summary>The folder of the store <c>main</c>. The store <c>data</c> is <see cref="QueryFiles.Folder"/>.</summary>
    internal string StoreFolder => _store.Path;

    internal int Running => Silos.Silos.Sum(Workers);

    public async ValueTask InitializeAsync()
    {
        var builder = new InProcessTestClusterBuilder(SiloCount);
        builder.ConfigureSilo((_, silo) => silo.WithSmallCaches());
        builder.ConfigureSilo((_, silo) => silo.ConfigureServices(services => services.AddSingleton(Time)).AddClusterSql(options =>
        {
            options.Worker = QueryFiles.Worker;
            Configure(options);
        }));
        builder.ConfigureSilo((_, silo) => silo.AddMemoryGrainStorageAsDefault()
            .AddClusterStore("main", store => store.Url = StoreFolder)
            .AddClusterStore("data", store => (store.Url, store.ReadOnly) = (QueryFiles.Folder, true)));
        builder.ConfigureSilo((_, silo) => Configure(silo));
        if (LosesASilo)
        {
            builder.ConfigureSilo((_, silo) => silo.Configure<ClusterMembershipOptions>(membership =>
            {
                // Declare a killed silo dead after 3 s instead of 30 s.
                (membership.ProbeTimeout, membership.MinProbeTimeout, membership.MaxProbeTimeout) =
                    (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
            }));
            builder.ConfigureClient(client =>
                client.Services.Configure<ClientMessagingOptions>(messaging => messaging.ResponseTimeout = TimeSpan.FromSeconds(2)));
        }

        if (HasDeadlines)
        {
            builder.ConfigureSilo((_, silo) => ProtocolFilter.AddTo(silo));
            builder.ConfigureClient(client => client.Services.AddCluster(client.Configuration));
        }

        builder.ConfigureSilo((_, silo) => Services(silo.Services));
        Silos = builder.Build();
        await Silos.DeployAsync();
        Client = new ClusterClient(Silos.Client);
    }

    public async ValueTask DisposeAsync()
    {
        await Silos.DisposeAsync();
        _store.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected virtual TimeProvider Time => TimeProvider.System;

    private protected virtual void Configure(ClusterSqlOptions options)
    {
    }

    private protected virtual void Configure(ISiloBuilder silo)
    {
    }

    /// <summary>Returns the number of queries running on a silo.</summary>
    internal static int Workers(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<QueryWorkers>().Running;

    /// <summary>Waits until a condition holds, and fails if it does not within minutes.</summary>
    internal static Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken) =>
        UntilAsync(() => Task.FromResult(condition()), cancellationToken);

    /// <summary>Waits until an asynchronous condition holds.</summary>
    internal static Task UntilAsync(Func<Task<bool>> condition, CancellationToken cancellationToken) =>
        Eventually.TrueAsync(condition, "the queries are as far as the test needs them").WaitAsync(cancellationToken);
}

/// <summary>Tests that share the silos of <see cref="SqlCluster"/>.</summary>
[CollectionDefinition(nameof(SqlCluster))]
public sealed class SqlClusterCollection : ICollectionFixture<SqlCluster>;

/// <summary>Tests that share the silos of <see cref="SplittingCluster"/>.</summary>
[CollectionDefinition(nameof(SplittingCluster))]
public sealed class SplittingClusterCollection : ICollectionFixture<SplittingCluster>;

/// <summary>A <see cref="SqlCluster"/> that splits queries whenever possible.</summary>
public class SplittingCluster : SqlCluster
{
    private protected override TimeProvider Time { get; } = new PatientTime();

    private protected override void Configure(ClusterSqlOptions options)
    {
        // A few groups are merged by one silo, and many by both.
        (options.SplitBytes, options.MergeBytes, options.Threads, options.MaxResultBytes) = (0, 32 << 10, 1, 8 << 20);

        // Restrict the readable folders: parts must still be able to use their own files.
        options.Folders.Add(QueryFiles.Folder);
        options.Folders.Add(Path.GetTempPath());
    }
}

/// <summary>Enough silos to exchange the rows of Parquet files, with several threads for each part.</summary>
public sealed class ExchangingCluster : SplittingCluster
{
    public ExchangingCluster() => SiloCount = 5;

    private protected override void Configure(ClusterSqlOptions options)
    {
        base.Configure(options);
        options.Threads = 2 * SiloCount;
    }
}

/// <summary>Tests that share the silos of <see cref="ExchangingCluster"/>.</summary>
[CollectionDefinition(nameof(ExchangingCluster))]
public sealed class ExchangingClusterCollection : ICollectionFixture<ExchangingCluster>;

/// <summary>Disables the timer for abandoned work, so that work ends early only if its silo is notified.</summary>
internal sealed class PatientTime : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        dueTime == AttendedWork<object>.Abandoned ? new Never() : base.CreateTimer(callback, state, dueTime, period);

    private sealed class Never : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
