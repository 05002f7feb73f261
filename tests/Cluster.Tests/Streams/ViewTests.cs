using Cluster.Streams;

namespace Cluster.Tests.Streams;

/// <summary>Tests streams from pushed events to views.</summary>
[Collection(nameof(StreamSilos))]
public sealed class ViewTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private EventStream<Purchase> Purchases => cluster.Streams.From(new PushedEvents<Purchase>());

    [Fact]
    public async Task View_IsJoinedWithAFile_WhileItsStreamRunsAndAfterItStopped()
    {
        using var folder = new TemporaryFolder();
        var owners = folder.File("owners.csv");
        await File.WriteAllTextAsync(owners, "shop,country\nBrno,CZ\nCork,IE\n", Ended);
        var stream = await Purchases.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price))).ToView("takings")
            .StartAsync("joined", Ended);
        Assert.Empty(await QueryAsync());

        await stream.PushAsync([new Purchase("Brno", 1234567890123456.01m), new("Cork", 2), new("Brno", 0.1m)], null, Ended);
        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 3);
        Assert.Equal(["Read", "GroupBy of string"], status.Stages.Select(stage => stage.Name));
        Assert.Equal([("CZ", 1234567890123456.11m), ("IE", 2m)], await QueryAsync());

        await stream.StopAsync(Ended);
        Assert.Equal([("CZ", 1234567890123456.11m), ("IE", 2m)], await QueryAsync());

        await stream.ForgetAsync(Ended);
        Assert.Contains("does not exist", (await Assert.ThrowsAnyAsync<ClusterException>(QueryAsync)).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StreamNotFoundException>(() => cluster.Streams.ReadViewAsync<Takings>("takings", Ended));

        Task<IReadOnlyList<(string, decimal)>> QueryAsync() =>
            cluster.Client.Sql.QueryAsync<(string, decimal)>(
                $"WITH owners AS (FROM read_csv({owners})) SELECT country, total FROM Takings JOIN owners USING (shop) ORDER BY 1", Ended);
    }

    [Fact]
    public async Task View_InSql_KeepsAllPlacesOfItsDecimals()
    {
        var stream = await Purchases.Select(sale => new { sale.Price, Parts = new[] { sale.Price / 3 }, Large = sale.Price * 1e25m })
            .ToView("tiny_prices").StartAsync("tiny_pricing", Ended);

        await stream.PushAsync([new Purchase("a", 0.000000000123m), new("b", 1)], null, Ended);

        var rows = await Eventually.GivesAsync(
            () => cluster.Client.Sql.QueryAsync<(decimal, decimal, long)>(
                $"SELECT price, parts[1], (large // 1e15)::BIGINT FROM tiny_prices ORDER BY 1", Ended),
            found => found.Count == 2);
        Assert.Equal([(0.000000000123m, 0.000000000041m, 1L), (1m, 1m / 3, 10_000_000_000)], rows);
        await stream.StopAsync(Ended);
    }

    [Fact]
    public async Task View_OfWindows_DropsRowsThatAreOlderThanItKeeps()
    {
        var day = new DateTime(2026, 3, 1, 0, 0, 0, DateTimeKind.Utc);
        var days = Purchases.WithTime(sale => sale.Time).TumblingWindow(TimeSpan.FromDays(1)).GroupBy(sale => sale.Shop)
            .Select(g => new Purchase(g.Key, g.Count(), g.Start));
        var stream = await days.ToView("week", keep: TimeSpan.FromDays(7)).And(days.Select(sale => sale.Shop).ToView("ever", latest: true))
            .StartAsync("windows", Ended);

        await stream.PushAsync([new Purchase("a", 1, day), new("a", 1, day.AddDays(9)), new("b", 1, day.AddDays(10))], null, Ended);

        await cluster.ShowsAsync("ever", "a", "a");
        await cluster.ShowsAsync("week", new Purchase("a", 1, day.AddDays(9)));
        Assert.Equal([10L], await cluster.Client.Sql.QueryAsync<long>($"SELECT day(time) FROM week", Ended));
        await stream.StopAsync(Ended);
    }

    [Fact]
    public async Task Push_WithAnEventThatDoesNotFit_TakesNone()
    {
        var outputs = Purchases.Select(sale => sale.Shop).ToView("shops");
        var stream = await outputs.StartAsync("checked", Ended);
        await stream.StopAsync(Ended);

        foreach (var wrong in new object?[]
        {
            new { shop = "a" }, new { shop = "a", price = "much" }, new Purchase(null!, 1), null, new Purchase(new string('x', 1 << 20), 1),
        })
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(
                () => stream.PushAsync([new Purchase("refused", 1), wrong], null, Ended));
            Assert.StartsWith("Event 2 does not fit", refusal.Message, StringComparison.Ordinal);
        }

        Assert.EndsWith(
            ": events.",
            (await Assert.ThrowsAsync<ArgumentException>(() => stream.PushAsync([1], "other", Ended))).Message,
            StringComparison.Ordinal);
        await Assert.ThrowsAsync<StreamNotFoundException>(() => cluster.Streams.Get("none").PushAsync([1], null, Ended));
        Assert.Contains(
            "belongs to the stream checked",
            (await Assert.ThrowsAsync<ArgumentException>(() => outputs.StartAsync("second", Ended))).Message,
            StringComparison.Ordinal);

        await stream.PushAsync([new { shop = "taken", price = 1 }], null, Ended);
        await outputs.StartAsync("checked", Ended);
        await cluster.ShowsAsync("shops", "taken");
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task Count_OfMoreKeysThanAMessageTakes_HasEachOnce()
    {
        var stream = await cluster.Streams.From(new NumberSequence(600_000)).Select(number => number % 200_000).CountByKey().ToView("many")
            .StartAsync("many", Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 600_000);
        await stream.StopAsync(Ended);

        Assert.Equal(
            [(3L, 200_000L)],
            await cluster.Client.Sql.QueryAsync<(long, long)>($"SELECT value, count(DISTINCT key) FROM many GROUP BY value", Ended));
    }
}
