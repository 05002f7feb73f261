using Cluster.Streams;
using Npgsql;

namespace Cluster.Tests.Streams.Joins;

/// <summary>Joins purchases with each kind of table on two silos.</summary>
[Collection(nameof(StreamSilos))]
public sealed class JoinClusterTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private EventStream<Purchase> Purchases => cluster.Streams.From(new PushedEvents<Purchase>());

    [LongFact]
    public async Task Registers_AreReadFirst_AndFollowed()
    {
        var (a, b) = (cluster.Client.Registers.Get<int>("join/a"), cluster.Client.Registers.Get<int>("join/b"));
        await a.WriteAsync(10, cancellationToken: Ended);
        var rates = cluster.Streams.From(new RegisterChanges<int>([a.Name, b.Name])).AsTable().Where(rate => rate > 0);
        var stream = await Purchases.Join(rates, sale => $"join/{sale.Shop}", (sale, rate) => new Takings(sale.Shop, sale.Price * rate))
            .ToView("join_registers").StartAsync("join_registers", Ended);
        await BuyAsync(stream, 1, new Takings("a", 10));

        await a.DeleteAsync(cancellationToken: Ended);
        await b.WriteAsync(20, cancellationToken: Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events >= 6);

        await BuyAsync(stream, 2, new("a", 10), new("b", 40));
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task Path_WithoutAFile_IsRefused_ButAnEmptyFileIsAnEmptyTable()
    {
        using var folder = new TemporaryFolder();
        foreach (var path in new[] { folder.File("shops.json"), folder.File("*.json"), folder.Path, "store://main/shops/*.json" })
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync(path));
            Assert.Contains($"{path}, which matches no file", refusal.Message, StringComparison.Ordinal);
        }

        await File.WriteAllTextAsync(folder.File("shops.json"), "", Ended);
        var stream = await StartAsync(folder.Path);
        await BuyAsync(stream, 1, new("a", 0), new("b", 0));
        await stream.StopAsync(Ended);

        Task<StreamJob> StartAsync(string path) => Purchases.LeftJoin(
                cluster.Streams.From(new JsonFiles<Takings>(path)).AsTable(row => row.Shop), sale => sale.Shop,
                (sale, row) => row ?? new Takings(sale.Shop, 0))
            .ToView("join_files").StartAsync("join_files", Ended);
    }

    [LongestFact]
    public async Task View_OfAnotherStream_IsReadFirst_AndFollowed()
    {
        var totals = await Purchases.GroupBy(sale => sale.Shop).Select(g => new Takings(g.Key, g.Sum(sale => sale.Price)))
            .ToView("join_totals").StartAsync("join_totals", Ended);
        await BuyAsync(totals, 10, new("a", 10), new("b", 10));
        var table = cluster.Streams.From(new ViewChanges<Takings>("join_totals")).AsTable(row => row.Shop);
        var stream = await Purchases.Join(table, sale => sale.Shop, (_, row) => row).ToView("join_view").StartAsync("join_view", Ended);
        await BuyAsync(stream, 1, new("a", 10), new("b", 10));

        await totals.PushAsync([new Purchase("a", 5)], null, Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events > 4);

        await BuyAsync(stream, 1, new("a", 10), new("b", 10), new("a", 15), new("b", 10));
        await Task.WhenAll(stream.StopAsync(Ended), totals.StopAsync(Ended));
    }

    [LongestFact]
    public async Task PostgresTable_IsReadFirst_Followed_AndReadAgainForAnotherRowType()
    {
        await using var server = await PostgresServer.TryStartAsync("wal_level=logical");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var database = server.ConnectionString.Replace("=grains", "=postgres", StringComparison.Ordinal);
        await using var source = NpgsqlDataSource.Create(database);
        await using var create = source.CreateCommand("""
            CREATE TABLE shops (id serial PRIMARY KEY, shop text, total numeric);
            ALTER TABLE shops REPLICA IDENTITY FULL;
            INSERT INTO shops (shop, total) SELECT i::text, i FROM generate_series(1, 20000) i UNION ALL SELECT 'a', 1.50
            """);
        await create.ExecuteNonQueryAsync(Ended);
        var shops = cluster.Streams.From(new PostgresChanges<Takings>(database, "shops")).AsTable(row => row.Shop);
        var stream = await Purchases.Join(shops, sale => sale.Shop, (_, row) => row).ToView("join_pg").StartAsync("join_pg", Ended);
        await BuyAsync(stream, 1, new Takings("a", 1.50m));

        await using var rename = source.CreateCommand("UPDATE shops SET shop = 'b' WHERE shop = 'a'");
        await rename.ExecuteNonQueryAsync(Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events > 20_003);
        await BuyAsync(stream, 1, new("a", 1.50m), new("b", 1.50m));

        var numbered = cluster.Streams.From(new PostgresChanges<NumberedShop>(database, "shops")).AsTable(row => row.Shop);
        var upgrade = await Purchases.Join(numbered, sale => sale.Shop, (_, row) => new Takings(row.Shop, row.Id)).ToView("join_pg")
            .PlanUpgradeAsync("join_pg", Ended);
        await upgrade.ApplyAsync(Ended);
        await BuyAsync(stream, 1, new("a", 1.50m), new("b", 1.50m), new("b", 20_001));
        await stream.StopAsync(Ended);
        await stream.ForgetAsync(Ended);
    }

    /// <summary>Pushes a purchase for the shops a and b, and waits for these rows in the view with the stream's name.</summary>
    private async Task BuyAsync(StreamJob stream, decimal price, params Takings[] rows)
    {
        await stream.PushAsync([new Purchase("a", price), new("b", price)], null, Ended);
        await cluster.ShowsAsync(stream.Name, rows);
    }

    private sealed record NumberedShop(int Id, string Shop);
}
