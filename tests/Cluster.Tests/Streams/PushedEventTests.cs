using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tests.Streams;

/// <summary>Tests events that clients push to silos. <c>Cluster.Simulation.Pushed</c> covers silo crashes.</summary>
[Collection(nameof(StreamSilos))]
public sealed class PushedEventTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_WhoseDuplicateArrivesAfterAStop_LeavesTheStreamStopped()
    {
        var stream = await cluster.Streams.From(new PushedEvents<int>()).ToView("hedged").StartAsync("hedged", Ended);
        var grain = cluster.Silos[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IStreamGrain>("hedged");
        var plan = (await grain.LocateAsync(Ended))!.Plan;
        await grain.StartAsync(plan, [], Ended);
        await stream.StopAsync(Ended);

        await grain.StartAsync(plan, [], Ended);

        Assert.Equal(StreamState.Stopped, (await stream.GetStatusAsync(Ended)).State);
    }

    [Fact]
    public async Task Events_AreOnTwoSilos_UntilTheirEpochIsCommitted()
    {
        await Eventually.TrueAsync(
            () => cluster.Silos.All(silo => silo.Services.GetRequiredService<EventHosts>().All.Count == 2), "the silos know each other");
        var outputs = cluster.Streams.From(new PushedEvents<int>()).ToView("kept");
        var stream = await outputs.StartAsync("kept", Ended);
        await stream.StopAsync(Ended);

        await stream.PushAsync([1, 2, 2], null, Ended);
        Assert.Equal(2, Copies());

        await outputs.StartAsync("kept", Ended);
        await Eventually.TrueAsync(() => Copies() == 0, "the silos have dropped the events");
        await stream.StopAsync(Ended);
        await cluster.ShowsAsync("kept", 1, 2, 2);

        int Copies() =>
            cluster.Silos.Count(silo =>
                silo.Services.GetRequiredService<EventKeeper>().Logs().Exists(log => log.StartsWith("kept/", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Event_IsReadAsALineOfJsonIs()
    {
        var stream = await cluster.Streams.From(new PushedEvents<Purchase>())
            .Select(sale => $"{sale.Shop} {sale.Time:HH:mmK}").ToView("matched").StartAsync("matched", Ended);

        await stream.PushAsync([new { _shop = "a", price = 1, time = "2024-06-01T10:00:00+02:00" }], null, Ended);

        await cluster.ShowsAsync("matched", "a 08:00Z");
        await stream.StopAsync(Ended);
    }

    [Fact]
    public async Task Journal_OpenedAgain_HasWhatWasNotForgotten()
    {
        using var folder = new TemporaryFolder();
        await using (var journal = new EventJournal(folder.Path, NullLogger.Instance))
        {
            await journal.AddAsync([new("clicks/a", 1, [1]), new("clicks/a", 2, [2]), new("clicks/b", 7, [7])]);
            journal.Forget("clicks/a", 1, _ => false);
        }

        await using var again = new EventJournal(folder.Path, NullLogger.Instance);
        Assert.Equal(
            ["clicks/a 2 2", "clicks/b 7 7"], again.Kept.All.Select(pushed => $"{pushed.Log} {pushed.Number} {pushed.Content[0]}").Order());
    }
}
