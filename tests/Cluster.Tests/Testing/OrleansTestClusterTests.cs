using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace Cluster.Tests.Testing;

/// <summary>Runs two Orleans test clusters at once with the same IDs and silo names, as parallel tests do.</summary>
public sealed class OrleansTestClusterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task TestClusters_ShareNoRegisters()
    {
        await using var first = Build();
        await using var second = Build();
        await Task.WhenAll(first.DeployAsync(Token), second.DeployAsync(Token));

        await AssertApartAsync(first.ServiceProvider, second.ServiceProvider);

        static TestCluster Build()
        {
            var builder = new TestClusterBuilder(1);
            builder.Options.ClusterId = builder.Options.ServiceId = "same";
            return builder.AddSiloBuilderConfigurator<WithCluster>().AddClientBuilderConfigurator<WithCluster>().Build();
        }
    }

    [LongFact]
    public async Task InProcessTestClusters_ShareNoRegisters()
    {
        await using var first = Build();
        await using var second = Build();
        await Task.WhenAll(first.DeployAsync(Token), second.DeployAsync(Token));

        await AssertApartAsync(first.Client.ServiceProvider, second.Client.ServiceProvider);

        static InProcessTestCluster Build()
        {
            var builder = new InProcessTestClusterBuilder(1);
            builder.Options.ClusterId = builder.Options.ServiceId = "same";
            builder.ConfigureSilo((_, silo) => new WithCluster().Configure(silo));
            builder.ConfigureClient(client => client.Services.AddCluster(client.Configuration));
            return builder.Build();
        }
    }

    private static async Task AssertApartAsync(params IServiceProvider[] clients)
    {
        foreach (var client in clients)
        {
            var visits = client.GetRequiredService<ClusterClient>().Registers.Get<int>("visits");
            Assert.Equal(1, (await visits.UpdateAsync(now => now.Value + 1, Token)).Value);
        }

        Assert.False(Directory.Exists(Path.Combine(".cluster", "registers", "Primary")));
        Assert.False(Directory.Exists(Path.Combine(".cluster", "registers", "Silo_0")));
    }

    private sealed class WithCluster : ISiloConfigurator, IClientBuilderConfigurator
    {
        public void Configure(ISiloBuilder siloBuilder) => siloBuilder.AddCluster().AddMemoryGrainStorage("Default");

        public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) =>
            clientBuilder.Services.AddCluster(configuration);
    }
}
