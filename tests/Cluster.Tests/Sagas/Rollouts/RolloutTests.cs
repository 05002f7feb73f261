using Cluster.Sagas;
using Cluster.Silo.Transactions.Outbox;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;
using Orleans.Runtime.Placement;

namespace Cluster.Tests.Sagas;

/// <summary>Tests how handlers and sagas are found, when one of three silos has more of them than the others.</summary>
[Collection(nameof(SharedSagas))]
public sealed class RolloutTests(SagaCluster cluster)
{
    private readonly string _id = Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<string> Ids => Enumerable.Range(0, 12).Select(number => $"{_id}-{number}");

    [Fact]
    public async Task Start_OfAKindThatOneSiloHas_RunsThere()
    {
        await Task.WhenAll(Ids.Select(async (id, number) =>
        {
            var saga = number % 2 == 0
                ? await StartAsync(id)
                : await cluster.Client.Transactions.RunAsync(_ => StartAsync(id), cancellationToken: Token);

            Assert.True(saga.IsNew);
            Assert.Equal(SagaState.Completed, (await saga.WaitAsync(Token)).State);
            Assert.Equal(["one", "born"], Script.Of(id).Events);
        }));

        Assert.Contains(await cluster.Sagas.ListKindsAsync(Token), kind => kind.Name == nameof(NewcomerSaga));

        Task<SagaHandle> StartAsync(string id) => cluster.Sagas.StartAsync(nameof(NewcomerSaga), id, new Play { Script = id }, Token);
    }

    [Fact]
    public async Task Saga_ThatIsActivatedWithoutItsCode_MovesToIt()
    {
        var script = Script.Of(_id).On("born", (number, token) => number == 1 ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask);
        var saga = await cluster.Sagas.StartAsync("newborn", _id, new Play { Script = _id }, Token);
        await Eventually.TrueAsync(() => script.Count("born") == 1, "the step runs");
        var old = cluster.Silos[0].Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

        RequestContext.Set(IPlacementDirector.PlacementHintKey, old);
        await cluster.Client.Grains.GetGrain<ISagaGrain>(_id).AsReference<IGrainManagementExtension>().MigrateOnIdle(Token);

        // The hint stays, so an activation that only ends would return to the same silo.
        Assert.Equal(SagaState.Completed, (await saga.WaitAsync(Token)).State);
        Assert.Equal(2, script.Count("born"));
    }

    [Fact]
    public Task Start_OfAMisspelledKind_NamesTheKindsOfAllSilos() => Assert.AllAsync(Ids, async id =>
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => cluster.Sagas.StartAsync("Newcommer", id, new Play(), Token));

        Assert.Contains($"'{nameof(NewcomerSaga)}'", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public async Task Message_ReachesEachHandlerThatAcceptsIt_AndOnlyTheFailingOneAgain()
    {
        var script = Script.Of(_id).On(nameof(BaseDesk), number => _ = number < 3 ? throw new IOException("Closed.") : 0);

        await SendAsync(new FragileParcel(_id));

        await Eventually.TrueAsync(() => script.Count(nameof(BaseDesk)) > 0, "the message arrives");
        await NothingIsLeftAsync();
        Assert.Equal(["BaseDesk", "BaseDesk", "BaseDesk", "ContainerDesk", "InterfaceDesk", "RemoteDesk"], script.Events.Order());
    }

    [Fact]
    public async Task Message_WhoseHandlerOneSiloHas_IsHandledThereOnce()
    {
        await Task.WhenAll(Ids.Select(id => SendAsync(new Telegram(id))));

        await Eventually.TrueAsync(() => Ids.All(id => Script.Of(id).Events.Count > 0), "all messages arrive");
        await NothingIsLeftAsync();
        Assert.All(Ids, id => Assert.Equal([nameof(TelegramDesk)], Script.Of(id).Events));
    }

    [LongFact]
    public async Task Handler_ThatOutlastsTheFallbackOfTheOtherSilos_RunsOnce()
    {
        var script = Script.Of(_id).On("letter slow", (_, token) => Task.Delay(TimeSpan.FromSeconds(3), token));

        await SendAsync(new Letter { Script = _id }, "k/slow");

        await Eventually.TrueAsync(() => script.Events.Count > 0, "the message arrives");
        await NothingIsLeftAsync();
        Assert.Equal(["letter slow"], script.Events);
    }

    private Task NothingIsLeftAsync() => Eventually.TrueAsync(
        () => cluster.Silos.All(silo => silo.Services.GetRequiredService<OutboxDelivery>().IsIdle), "no silo has a message left");

    private Task SendAsync(object message, string? key = null) => cluster.Client.Transactions.RunAsync(
        tx =>
        {
            tx.Send(message, key);
            return Task.CompletedTask;
        },
        cancellationToken: Token);
}
