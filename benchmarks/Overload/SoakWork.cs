using Cluster.Learning;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Sql;
using Trips;

namespace Cluster.Benchmarks.Overload;

/// <summary>Steady work of every kind, under ever new names, that leaves nothing which its user wants to keep.</summary>
internal sealed class SoakWork(ClusterClient cluster)
{
    public static readonly TimeSpan KeepFor = TimeSpan.FromMinutes(5);

    private static readonly string[] Items = ["flight", "hotel", "car"];

    /// <summary>Each kind of work, with the pause between its rounds.</summary>
    public IEnumerable<(string Name, TimeSpan Interval, Func<int, Task> Round)> Kinds =>
    [
        ("50 expiring writes", TimeSpan.FromSeconds(1), round => RepeatAsync(50, number => WriteAsync($"soak/{round}/{number}"))),
        ("100 locks", TimeSpan.FromSeconds(1), round => RepeatAsync(100, number => LockAsync($"soak/{round}/{number}"))),
        ("10 transfers", TimeSpan.FromSeconds(1), _ => RepeatAsync(10, OverloadWork.Transfers(cluster).Call)),
        ("10 sagas", TimeSpan.FromSeconds(5), TravelAsync),
        ("purge", TimeSpan.FromMinutes(2), _ => cluster.Sagas.PurgeAsync(new SagaFilter { To = DateTimeOffset.UtcNow - (KeepFor / 2) })),
        ("table, query and training", TimeSpan.FromMinutes(1), AnalyzeAsync),
    ];

    /// <summary>Writes all accounts, so that the transfers add no registers.</summary>
    public Task PrepareAsync() => cluster.Registers.WriteManyAsync(
        Enumerable.Range(0, OverloadWork.Keys).Select(key => KeyValuePair.Create($"account/{key}", 0L)));

    private static Task RepeatAsync(int count, Func<int, Task> call) => Task.WhenAll(Enumerable.Range(0, count).Select(call));

    private async Task WriteAsync(string name) =>
        await cluster.Registers.Get<byte[]>(name).WriteAsync(new byte[100], timeToLive: TimeSpan.FromMinutes(1));

    private async Task LockAsync(string name) => await (await cluster.Locks.AcquireAsync(name)).DisposeAsync();

    private async Task TravelAsync(int round)
    {
        var place = $"place-{round}";
        await Stock.OpenAsync(cluster, place, 10, 10, 10);
        await RepeatAsync(10, async number =>
        {
            var trip = new Trip { Traveller = "traveller", Destination = place };
            var saga = await cluster.Sagas.StartAsync(nameof(TripSaga), $"trip-{round}-{number}", trip);
            await saga.WaitAsync();
            while ((await saga.GetStatusAsync()).PendingMessages > 0)
                await Task.Delay(100);
        });
        foreach (var name in Items.Concat(["income", "open", "tickets"]))
            await cluster.Registers.Get<AnyValue>($"trips/{place}/{name}").DeleteAsync();
    }

    private async Task AnalyzeAsync(int round)
    {
        await ExecuteAsync("CREATE OR REPLACE TABLE sales AS SELECT i AS id, i % 97 AS price, price > 50 AS large FROM range(20000) t(i)");
        await cluster.Sql.QueryAsync<long>($"SELECT count(DISTINCT a.id * b.id) FROM sales a, sales b WHERE b.id < 200");
        await new LogisticRegression().FitAsync(await cluster.Learning.ReadTableAsync("sales"), "large");
        await ExecuteAsync("DELETE FROM sales WHERE large");
        await ExecuteAsync("VACUUM sales RETAIN 0 HOURS");
        await ExecuteAsync("DROP TABLE sales");
    }

    private Task<SqlStatementResult> ExecuteAsync(string statement) => cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement));
}
