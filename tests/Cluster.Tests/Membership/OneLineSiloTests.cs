using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

/// <summary>Silos as a user's program hosts them, with no configuration at all.</summary>
public sealed class OneLineSiloTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task AddCluster_Alone_SaysWhichLineToAdd(string environment)
    {
        var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(async () =>
        {
            using var host = Build(silo => silo.AddCluster(), environment);
            await host.StartAsync(Cancelled);
        });

        Assert.Contains("siloBuilder.AddCluster().UseSqlite(\"data\")", failure.Message, StringComparison.Ordinal);
        Assert.Contains("eval \"$(cluster env)\"", failure.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task AddCluster_WithOneLineOfStorage_KeepsItsDataOverARestart()
    {
        Assert.Equal(1, await VisitAsync());

        // The environment may name a different cluster at the next start.
        Assert.Equal(2, await VisitAsync(("Orleans:ClusterId", "other"), ("Orleans:ServiceId", "other")));

        async Task<int> VisitAsync(params (string Key, string Value)[] settings)
        {
            using var host = Build(Single, settings: settings);
            await host.StartAsync(Cancelled);
            var visits = await host.Services.GetRequiredService<ClusterClient>().Registers.Get<int>("visits")
                .UpdateAsync(now => now.Value + 1, Cancelled);
            await host.StopAsync(Cancelled);
            return visits.Value;
        }
    }

    [LongestFact]
    public async Task Silos_OfOneFolder_AreOneClusterWithNamesAndPortsOfTheirOwn()
    {
        using var first = Build(Single);
        using var second = Build(Single);
        await first.StartAsync(Cancelled);
        await second.StartAsync(Cancelled);

        var silos = await first.Services.GetRequiredService<ClusterClient>().Silos.ListAsync(cancellationToken: Cancelled);

        Assert.Equal(["Shop.1", "Shop.2"], silos.Select(silo => silo.Name));
        var endpoints = new[] { first, second }
            .Select(host => host.Services.GetRequiredService<Microsoft.Extensions.Options.IOptions<EndpointOptions>>().Value)
            .ToList();
        Assert.All(endpoints, endpoint => Assert.Equal("127.0.0.1", endpoint.AdvertisedIPAddress.ToString()));
        Assert.Equal(4, endpoints.SelectMany(endpoint => new[] { endpoint.SiloPort, endpoint.GatewayPort }).Distinct().Count());
        await second.StopAsync(Cancelled);
        await first.StopAsync(Cancelled);
    }

    private void Single(ISiloBuilder silo) => silo.AddCluster().UseSqlite(_folder.File("data"));

    private static IHost Build(
        Action<ISiloBuilder> configure, string environment = "Production", params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings { ApplicationName = "Shop", EnvironmentName = environment, DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(setting => setting.Key, string? (setting) => setting.Value));
        builder.UseOrleans(configure);
        return builder.Build();
    }
}
