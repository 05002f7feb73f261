using Cluster.OrleansTransactions;
using Cluster.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Cluster.Tests.OrleansApi;

/// <summary>Three silos that run Orleans' API on Cluster's engine, and a client whose only change is that one call.</summary>
public sealed class PurseCluster : IAsyncLifetime
{
    private readonly List<IHost> _clients = [];
    private LocalCluster _silos = null!;

    public LocalCluster Silos => _silos;

    public ClusterClient Cluster { get; private set; } = null!;

    public ITransactionClient Transactions { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _silos = await LocalCluster.StartAsync(options =>
        {
            options.Silos = 3;
            options.ConfigureSilo = silo => silo.UseClusterTransactions(engine => engine.OldStorage = OldStorageUse.Ignore);
        });

        // With these times, no test can pass because a lock has timed out.
        var client = await ConnectAsync(client => client.UseClusterTransactions().Configure<TransactionalStateOptions>(
            options => options.LockTimeout = options.LockAcquireTimeout = TimeSpan.FromHours(1)));
        (Cluster, Transactions) = (client.GetRequiredService<ClusterClient>(), client.GetRequiredService<ITransactionClient>());
    }

    public async Task<IServiceProvider> ConnectAsync(Action<IClientBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(_silos.ClientSettings);
        builder.UseOrleansClient(configure);
        _clients.Add(builder.Build());
        await _clients[^1].StartAsync();
        return _clients[^1].Services;
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _silos.DisposeAsync();
    }
}
