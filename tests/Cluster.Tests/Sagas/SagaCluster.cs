using Cluster.Sagas;
using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Sagas;

/// <summary>Three in-process silos with the test sagas registered, and a client.</summary>
public sealed class SagaCluster : IAsyncLifetime
{
    private static readonly string[] Names = ["silo-1", "silo-2", "silo-3"];

    /// <summary>A timeout that is generous even on a busy machine.</summary>
    private static readonly Dictionary<string, string?> MaxWait = new() { ["Cluster:Registers:Timeout"] = "00:01:00" };

    public EmbeddedCluster Cluster { get; } = new();

    public ClusterClient Client { get; private set; } = null!;

    public IReadOnlyList<IHost> Silos { get; private set; } = [];

    public ClusterSagas Sagas => Client.Sagas;

    public static ISiloBuilder Configure(ISiloBuilder silo) => silo
        .AddSaga<ScriptedSaga>().AddSaga<ScriptedSagaTwo>().AddSaga<ScriptedTransfer>().AddSaga<ForgottenSaga>().AddSaga<TwoRegistersSaga>()
        .AddSaga<BasketSaga>().AddSaga<WaitingSaga>().AddSaga<ParentSaga>().AddSaga<SeatSaga>().AddSaga<LateSeatSaga>().AddSaga<GuestSaga>()
        .AddSaga<PlainSaga>().AddOutboxHandler<Letter, LetterBox>();

    public static bool IsSettled(IHost silo) =>
        silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
            && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 });

    public async ValueTask InitializeAsync()
    {
        Silos = await Task.WhenAll(Names.Select(name => Cluster.StartSiloAsync(name, silo => ConfigureUnevenly(silo, name), MaxWait)));
        Client = await Cluster.StartClientAsync(settings: MaxWait);
        await Eventually.TrueAsync(() => Silos.All(IsSettled), "all three silos hold all registers");
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    /// <summary>The last silo has a newer build, as during a rollout.</summary>
    private static void ConfigureUnevenly(ISiloBuilder silo, string name)
    {
        Configure(silo).AddOutboxHandler<Parcel, BaseDesk>().AddOutboxHandler<IShipment, InterfaceDesk>()
            .AddOutboxHandler<FragileParcel, InterfaceDesk>().Services.AddScoped<IOutboxHandler<Parcel>, ContainerDesk>();
        if (name != Names[^1])
            return;

        silo.AddSaga<NewcomerSaga>().AddSaga<NewbornSaga>()
            .AddOutboxHandler<IRare, TelegramDesk>().AddOutboxHandler<IShipment, RemoteDesk>();
    }
}

/// <summary>A shared cluster for tests that stop no silo. They run sequentially, each with its own saga IDs.</summary>
[CollectionDefinition(nameof(SharedSagas))]
public sealed class SharedSagas : ICollectionFixture<SagaCluster>;
