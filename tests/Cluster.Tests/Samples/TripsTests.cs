using Cluster.Sagas;
using Cluster.Tests.Hosting;
using Trips;

namespace Cluster.Tests.Samples;

public sealed class TripsTests : IAsyncLifetime
{
    private const string Lisbon = "Lisbon";
    private readonly EmbeddedCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task Shelves_ThatASagaFoundEmpty_AreFilledAllTheSame_AndOnce()
    {
        var settings = new Dictionary<string, string?> { ["Cluster:Registers:Timeout"] = "00:01:00" };
        await _cluster.StartSiloAsync("silo-1", silo => silo.AddSaga<TripSaga>().AddOutboxHandler<Ticket, TicketOffice>(), settings);
        var client = await _cluster.StartClientAsync(settings: settings);

        var early = await BookAsync(client, "early");
        await Stock.OpenAsync(client, Lisbon, 5, 5, 5, Token);
        var late = await BookAsync(client, "late");
        await Stock.OpenAsync(client, Lisbon, 5, 5, 5, Token);

        Assert.Equal((false, true), (early.IsCompleted, late.IsCompleted));
        Assert.Equal(4, await Stock.LeftAsync(client, "flight", Lisbon, Token));
    }

    private static async Task<SagaResult<Trip>> BookAsync(ClusterClient client, string id)
    {
        var saga = await client.Sagas.StartAsync(nameof(TripSaga), id, new Trip { Traveller = "Ada", Destination = Lisbon }, Token);
        return await saga.WaitAsync<Trip>(Token);
    }
}
