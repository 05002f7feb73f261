using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Cluster.Silo.Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Hosting;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Cluster.Tests.Locks;

/// <summary>Two in-process silos with short leases. Each client has its own lock session, like a separate process.</summary>
public sealed class LockCluster : IAsyncLifetime
{
    internal static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);

    /// <summary>A generous timeout that only a failing test reaches.</summary>
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly List<LockSession> _sessions = [];
    private readonly RunningClock _clock = new();
    private InProcessTestCluster _cluster = null!;

    internal InProcessTestCluster Cluster => _cluster;

    internal SharedStorage Storage { get; } = new();

    /// <summary>The delay added to the silos' responses to clients.</summary>
    internal TimeSpan AnswersLateBy { get; set; }

    public async ValueTask InitializeAsync()
    {
        var builder = new InProcessTestClusterBuilder(2);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.WithSmallCaches().Services.AddKeyedSingleton<IGrainStorage>("Default", Storage);
            silo.Services.AddSingleton(
                provider => new ClusterClient(provider.GetRequiredService<IGrainFactory>(), provider.GetRequiredService<LockSession>()));
            silo.AddIncomingGrainCallFilter(async call =>
            {
                await call.Invoke();
                if (call.MethodName == nameof(ILockShardGrain.ExchangeAsync) && AnswersLateBy > TimeSpan.Zero)
                    await Task.Delay(AnswersLateBy);
            });
            silo.AddClusterLocks(options =>
            {
                options.Lease = Lease;
                options.Authority = TimeSpan.FromSeconds(1);
            });
            silo.Services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LockHost>(provider, _clock));
            silo.Services.AddSingleton(provider => new LockSession(
                provider.GetRequiredService<IGrainFactory>(), _clock, NullLogger<LockSession>.Instance, new ClusterLocksClientOptions()));
        });
        _cluster = builder.Build();
        await _cluster.DeployAsync();
    }

    /// <summary>Waits until the given time has passed on the lease clock.</summary>
    internal async Task PassAsync(TimeSpan time)
    {
        for (var began = _clock.GetTimestamp(); _clock.GetElapsedTime(began) < time;)
            await Task.Delay(50);
    }

    /// <summary>Creates a client with its own session, like a separate process.</summary>
    internal ClusterLocks NewClient(Action<ClusterLocksClientOptions>? configure = null, IGrainFactory? grains = null)
    {
        var options = new ClusterLocksClientOptions();
        configure?.Invoke(options);
        var session = new LockSession(grains ?? _cluster.Client, _clock, NullLogger<LockSession>.Instance, options);
        _sessions.Add(session);
        return new ClusterLocks(session);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var session in _sessions)
            await session.CloseAsync(TimeSpan.FromSeconds(1), CancellationToken.None);
        await _cluster.DisposeAsync();
        _clock.Dispose();
    }
}

/// <summary>A shared cluster for tests that stop no silo. They run sequentially, each with its own lock names.</summary>
[CollectionDefinition(nameof(SharedLocks))]
public sealed class SharedLocks : ICollectionFixture<LockCluster>;
