using Cluster.Tests.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;

namespace Cluster.Tests.Client;

/// <summary>A silo holds back its responses to a client that has disconnected from it, even if the calls came through another.</summary>
public sealed class LostGatewayTests
{
    [LongestFact]
    public async Task Call_ToAGrainOnASiloThatTheClientHasLeft_IsAnsweredThroughAnother()
    {
        var ended = TestContext.Current.CancellationToken;
        await using var cluster = new EmbeddedCluster();
        var gateway = new MovingGateway { Silo = await cluster.StartSiloAsync("silo-1") };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(cluster.ClientSettings);
        builder.Services.AddCluster(builder.Configuration, client => client.CallTimeout = TimeSpan.FromSeconds(45));
        builder.Services.AddSingleton<IGatewayListProvider>(gateway).AddSingleton<IClusterConnectionStatusObserver>(gateway);
        using var host = builder.Build();
        await host.StartAsync(ended);
        var grain = host.Services.GetRequiredService<IGrainFactory>().GetGrain<IFlaky>("left");
        var before = await grain.ReadAsync(answerFrom: 1);

        gateway.Silo = await cluster.StartSiloAsync("silo-2");
        await gateway.Left.Task.WaitAsync(TimeSpan.FromMinutes(2), ended);

        Assert.True(await grain.ReadAsync(answerFrom: 1) > before);
        await host.StopAsync(ended);
    }

    private sealed class MovingGateway : IGatewayListProvider, IClusterConnectionStatusObserver
    {
        public required IHost Silo { get; set; }

        public TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan MaxStaleness => TimeSpan.FromSeconds(1);

        public bool IsUpdatable => true;

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways() =>
            Task.FromResult<IList<Uri>>([Silo.Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.ToGatewayUri()]);

        public void NotifyGatewayCountChanged(int currentNumberOfGateways, int previousNumberOfGateways, bool connectionRecovered)
        {
            if (currentNumberOfGateways < previousNumberOfGateways)
                Left.TrySetResult();
        }

        public void NotifyClusterConnectionLost()
        {
        }
    }
}
