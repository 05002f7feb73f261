using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;
using Cluster.Silo.Transactions.Outbox;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.Sagas;

/// <summary>Tests a message that has two handlers, while the only silo of one of them is down.</summary>
public sealed class AbsentHandlerTests : IAsyncDisposable
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Message_WaitsForAHandlerWhoseSiloIsDown_UntilThatReturnsWithOrWithoutIt()
    {
        var silos = await Task.WhenAll(StartAsync("silo-1"), StartAsync("silo-2"), StartAsync("silo-3", hasRemoteDesk: true));
        var client = silos[0].Services.GetRequiredService<ClusterClient>();
        await Eventually.TrueAsync(() => silos.All(SagaCluster.IsSettled), "all three silos hold all registers");
        var stored = client.Registers.GetReserved<Subscription[]>(ReservedNames.Subscriptions);
        await Eventually.TrueAsync(
            async () => (await stored.ReadAsync(cancellationToken: Token)).Value is { Length: 2 }, "both handlers are stored");

        await _cluster.StopAsync(silos[2]);
        var first = await SendAsync();
        var returned = await StartAsync("silo-3", hasRemoteDesk: true);
        await Eventually.TrueAsync(IsIdle, "the first message is delivered");
        Assert.Contains(nameof(RemoteDesk), first.Events);

        await _cluster.StopAsync(returned);
        var second = await SendAsync();
        await StartAsync("silo-3");
        await Eventually.TrueAsync(IsIdle, "the second message no longer waits");
        Assert.DoesNotContain(nameof(RemoteDesk), second.Events);

        bool IsIdle() => silos[..2].All(silo => silo.Services.GetRequiredService<OutboxDelivery>().IsIdle);

        async Task<Script> SendAsync()
        {
            var id = Guid.NewGuid().ToString("N");
            await client.Transactions.RunAsync(
                tx =>
                {
                    tx.Send(new FragileParcel(id), id);
                    return Task.CompletedTask;
                },
                new() { Timeout = TimeSpan.FromMinutes(1) },
                Token);

            await Eventually.TrueAsync(() => Script.Of(id).Count(nameof(BaseDesk)) > 0, "the other handler does not wait");
            await Eventually.TrueAsync(() => IsLogged(id, $"{nameof(RemoteDesk)} on silo-3") || IsIdle(), "the delivery has ended");
            Assert.False(IsIdle());
            return Script.Of(id);
        }
    }

    private bool IsLogged(params string[] parts) =>
        _log.Lines.Any(line => parts.All(part => line.Contains(part, StringComparison.Ordinal)));

    private Task<IHost> StartAsync(string name, bool hasRemoteDesk = false) => _cluster.StartSiloAsync(
        name,
        silo =>
        {
            silo.AddOutboxHandler<Parcel, BaseDesk>().ConfigureLogging(logging => logging.AddProvider(_log));
            if (hasRemoteDesk)
                silo.Services.AddScoped<IOutboxHandler<IShipment>, RemoteDesk>();
        },
        new() { ["Cluster:Registers:Timeout"] = "00:01:00" });
}
