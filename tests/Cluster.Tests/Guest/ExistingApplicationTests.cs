using Cluster.Membership;
using Cluster.Tests.Client;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Cluster.Tests.Guest;

/// <summary>An Orleans application with clustering set in code, which adds Cluster to its silo and its client.</summary>
public sealed class ExistingApplicationTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly TaskCompletionSource _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int[] _ports = FreePorts.Take(2);
    private readonly Stack<IHost> _hosts = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _answer.TrySetResult();
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        _folder.Dispose();
    }

    [LongestFact]
    public async Task AddCluster_BesideUseOrleansOrUseOrleansClient_UsesTheirClustering()
    {
        ClusterClient[] clients = [await StartSiloAsync(), await StartClientAsync(isFirst: true), await StartClientAsync(isFirst: false)];

        foreach (var client in clients)
            await client.Registers.Get<int>("visits").UpdateAsync(now => now.Value + 1, Token);

        Assert.Equal(3, (await clients[0].Registers.Get<int>("visits").ReadAsync(cancellationToken: Token)).Value);
    }

    [LongFact]
    public async Task SiloOnLoopback_RefusesAClientWithoutTheAccountsSecret()
    {
        await StartSiloAsync();

        var refused = await Assert.ThrowsAsync<ClusterException>(() => StartAsync(builder =>
        {
            builder.Configuration["Cluster:Secret"] = "Off";
            builder.UseOrleansClient(client => client.UseLocalhostClustering(_ports[1]));
            builder.Services.AddCluster(builder.Configuration);
        }));

        Assert.Contains("requires a secret, and this client has none", refused.Message, StringComparison.Ordinal);
        var file = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cluster-secret");
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [LongestFact]
    public async Task ApplicationsCalls_OutliveThoseOfCluster()
    {
        var (silo, client) = (await StartSiloAsync(), await StartClientAsync(isFirst: true));
        Task[] slow = [.. new[] { silo, client }.Select(caller => caller.Grains.GetGrain<IFlaky>("slow").CountAsync())];

        // Orleans checks for expired calls once a second. With this head start, the slow calls would expire first under Cluster's timeout.
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        var (fromSilo, fromClient) = (silo.Silos.ListAsync(false, Token), client.Silos.ListAsync(false, Token));

        Assert.Contains("00:00:10", (await Assert.ThrowsAsync<TimeoutException>(() => fromSilo)).Message, StringComparison.Ordinal);
        Assert.Contains(
            "00:00:10", (await Assert.ThrowsAsync<OutcomeUnknownException>(() => fromClient)).Message, StringComparison.Ordinal);
        _answer.SetResult();
        await Task.WhenAll(slow);
    }

    [LongestFact]
    public async Task ShortResponseTimeout_EndsTheApplicationsCallsAsOrleansDoes_AndOursWithTheirOutcomeUnknown()
    {
        await StartSiloAsync();
        var client = await StartClientAsync(isFirst: false, TimeSpan.FromSeconds(2));

        await Task.WhenAll(
            Assert.ThrowsAsync<TimeoutException>(client.Grains.GetGrain<IFlaky>("slow").CountAsync),
            Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Silos.ListAsync(false, Token)));
    }

    [LongFact]
    public async Task AddCluster_AfterAClientWithoutClustering_SaysWhatToDo()
    {
        await using var cluster = new EmbeddedCluster();

        var failure = await Assert.ThrowsAsync<ClusterException>(() => StartAsync(builder =>
        {
            builder.UseOrleansClient();
            builder.Services.AddCluster(new ConfigurationBuilder().AddInMemoryCollection(cluster.ClientSettings).Build());
        }));

        Assert.Contains("Call AddCluster first", failure.Message, StringComparison.Ordinal);
    }

    private Task<ClusterClient> StartSiloAsync() => StartAsync(builder =>
    {
        builder.UseOrleans(silo => silo
            .AddCluster()
            .AddClusterRegisters(registers => registers.Folder = _folder.Path)
            .UseLocalhostClustering(_ports[0], _ports[1])
            .AddMemoryGrainStorage("Default")
            .AddIncomingGrainCallFilter(async call =>
            {
                if (call.Grain is IFlaky or ISiloDirectory)
                    await _answer.Task;
                await call.Invoke();
            }));
        builder.Services.AddCluster(builder.Configuration);
    });

    private Task<ClusterClient> StartClientAsync(bool isFirst, TimeSpan? responseTimeout = null) => StartAsync(builder =>
    {
        if (isFirst)
            builder.Services.AddCluster(builder.Configuration);
        builder.UseOrleansClient(client => client.UseLocalhostClustering(_ports[1]));
        if (responseTimeout is { } timeout)
            builder.Services.Configure<ClientMessagingOptions>(messaging => messaging.ResponseTimeout = timeout);
        if (!isFirst)
            builder.Services.AddCluster(builder.Configuration);
    });

    private async Task<ClusterClient> StartAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        configure(builder);
        var host = builder.Build();
        await host.StartAsync(Token);
        _hosts.Push(host);
        return host.Services.GetRequiredService<ClusterClient>();
    }
}
