using Cluster.Streams;
using Cluster.TestKit.Silos;
using Npgsql;

namespace Cluster.Programs.Streams;

/// <summary>Tests change capture, a join, grain calls and timers while silos are killed. PostgreSQL checks the results.</summary>
public sealed class ChangeStreamFaultTests
{
    private const string Tables = """
        CREATE TABLE shops (id int PRIMARY KEY, factor int); ALTER TABLE shops REPLICA IDENTITY FULL;
        CREATE TABLE sales (id serial PRIMARY KEY, shop int, amount int); ALTER TABLE sales REPLICA IDENTITY FULL;
        CREATE TABLE ledger (shop int, amount bigint);
        INSERT INTO shops SELECT i, 1 + i % 7 FROM generate_series(0, 49) i;
        INSERT INTO sales (shop, amount) SELECT i % 50, i FROM generate_series(1, 1000) i
        """;

    /// <summary>Shops are rewritten with the same values, so the results do not depend on timing, unless a transaction is torn.</summary>
    private const string Write = """
        DELETE FROM shops WHERE id < 3; INSERT INTO shops VALUES (0, 1), (1, 2), (2, 3);
        INSERT INTO sales (shop, amount) SELECT random() * 49, 1 + random() * 1000 FROM generate_series(1, 2);
        UPDATE sales SET id = -id, shop = random() * 49, amount = amount + 1 WHERE id = (SELECT id FROM sales ORDER BY random() LIMIT 1);
        DELETE FROM sales WHERE id = (SELECT id FROM sales ORDER BY random() LIMIT 1)
        """;

    private const string WrongShops = """
        SELECT count(*) FROM (
          SELECT FROM (TABLE ledger UNION ALL SELECT shop, -(amount * factor + shop) FROM sales JOIN shops ON shops.id = shop) entries
          GROUP BY shop HAVING sum(amount) <> 0) wrong
        """;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongestFact(Timeout = 600_000)]
    public async Task Ledger_WhileSilosAreKilled_AddsUpToTheTables()
    {
        await using var server = await PostgresServer.TryStartAsync("wal_level=logical");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var shop = $"{server.ConnectionString};Database=postgres";
        await using var database = NpgsqlDataSource.Create(shop);
        await RunAsync(Tables);
        await using var silos = await SiloProcesses.StartShippedAsync(Ended, new Dictionary<string, string>
        {
            ["ConnectionStrings__shop"] = shop,
            ["Cluster__Sagas__Assemblies__0"] = typeof(FeeGrain).Assembly.Location,
        });
        var job = await Ledger((await silos.ConnectAsync(Ended)).Streams).StartAsync("ledger", Ended);

        var killing = KillAsync();
        while (!killing.IsCompleted)
        {
            await RunAsync(Write);
            await Task.Delay(100, Ended);
        }

        await killing;
        await Eventually.GivesAsync(
            async () => (Wrong: await RunAsync(WrongShops), await job.GetStatusAsync(Ended)), now => now.Wrong is 0L);
        await job.StopAsync(Ended);
        await job.ForgetAsync(Ended);
        Assert.Equal(0L, await RunAsync(WrongShops));
        Assert.Equal(0L, await RunAsync("SELECT count(*) FROM pg_replication_slots"));

        async Task<object?> RunAsync(string sql)
        {
            await using var command = database.CreateCommand(sql);
            return await command.ExecuteScalarAsync(Ended);
        }

        // Kills each original silo in turn, so the readers, the driver and all state move.
        async Task KillAsync()
        {
            foreach (var victim in silos.Silos.ToList())
            {
                var written = (long)(await RunAsync("SELECT count(*) FROM ledger"))!;
                await Eventually.GivesAsync(
                    async () => (Rows: (long)(await RunAsync("SELECT count(*) FROM ledger"))!, await job.GetStatusAsync(Ended)),
                    now => now.Rows > written + 50);
                await Task.Delay(Random.Shared.Next(1000), Ended);
                victim.Kill();
                await silos.ReplaceDeadAsync(Ended);
            }
        }
    }

    private static StreamOutputs Ledger(ClusterStreams streams) => streams.From(new PostgresChanges<Sale>("shop", "sales"))
        .SelectMany(change => new[] { (Sale: change.Before, Sign: -1), (Sale: change.After, Sign: 1) })
        .Where(side => side.Sale != null)
        .Join(
            streams.From(new PostgresChanges<Shop>("shop", "shops")).AsTable(shop => shop.Id), side => side.Sale!.Shop,
            (side, shop) => (Shop: shop.Id, Amount: side.Sale!.Amount * shop.Factor, side.Sign))
        .SelectAsync(
            async (side, call) =>
                new Sale(side.Shop, side.Sign * await call.Grains.GetGrain<IFeeGrain>(side.Shop).AddFeeAsync(side.Amount)),
            concurrency: 32)
        .KeyBy(sale => sale.Shop)
        .Process<long, Sale>(
            (sale, key) =>
            {
                key.State += sale.Amount;
                if (key.IsNew)
                    key.SetClockTimer(TimeSpan.FromSeconds(1));
            },
            onTimer: key =>
            {
                key.Emit(new Sale(key.Key, key.State));
                key.Clear();
            })
        .To(new PostgresOutput<Sale>("shop", "ledger"));

    private sealed record Shop(int Id, int Factor);

    private sealed record Sale(int Shop, long Amount);
}

public interface IFeeGrain : IGrainWithIntegerKey
{
    Task<long> AddFeeAsync(long amount);
}

public sealed class FeeGrain : Grain, IFeeGrain
{
    public Task<long> AddFeeAsync(long amount) => Task.FromResult(amount + this.GetPrimaryKeyLong());
}
