using Cluster.Streams;
using Cluster.TestKit;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares C# streams over <see cref="LiveRows{T}"/> with PostgreSQL's own answers.</summary>
[Collection(nameof(StreamSilos))]
public sealed class LiveRowsTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const string Joined = "FROM shop2.orders o LEFT JOIN shop2.customers c ON c.id = customer";

    private EventStream<Order> Orders => Silos.Streams.From(new LiveRows<Order>("shop", "shop2.orders"));

    [LongestFact]
    public async Task JoinsGroupsAndKeyedTables_FollowRandomTransactions_AndANewBuild()
    {
        var shop = new ChangingShop(As("postgres"), seed: 2, queries: 0);
        await shop.CreateAsync();
        await ExecuteAsync("ALTER TABLE shop2.orders REPLICA IDENTITY FULL; ALTER TABLE shop2.customers REPLICA IDENTITY FULL");
        await Outputs(least: 0).StartAsync(Name, Token);
        for (var round = 0; round < 5; round++)
        {
            await (round == 2 ? ExecuteAsync("TRUNCATE shop2.customers") : Task.CompletedTask);
            for (var i = 0; i < 3 * round; i++)
                await shop.ChangeAsync();

            var least = round < 3 ? 0 : 3;
            if (round == 3)
                await (await Outputs(least).PlanUpgradeAsync(Name, Token)).ApplyAsync(Token);

            await EqualsPostgresAsync(
                $"SELECT concat(o.id, ' ', city) {Joined} WHERE amount >= {least}", "SELECT concat(Id, ' ', City) FROM live_sales");
            await EqualsPostgresAsync(
                $"SELECT concat(city, ' ', sum(amount), ' ', min(o.id)) {Joined} WHERE amount >= {least} GROUP BY city",
                "SELECT concat(City, ' ', Amount, ' ', Id) FROM live_cities");
            await EqualsPostgresAsync(
                "SELECT concat(id, ' ', amount) FROM shop2.orders", "SELECT concat(Id, ' ', Amount) FROM live_orders");
        }

        Assert.Single(await QueryAsync("SELECT slot_name FROM pg_replication_slots"));
    }

    [LongFact]
    public async Task Rows_ToASinkOrAJoinThatCannotRetract_AreRefused()
    {
        var error = await Assert.ThrowsAsync<ArgumentException>(
            () => Orders.To(new TableOutput<Order>("appended")).StartAsync(Name, Token));
        Assert.Contains("KeyedTableOutput", error.Message, StringComparison.Ordinal);
        Assert.Throws<InvalidOperationException>(
            () => Orders.Join(Silos.Streams.From(new PushedEvents<int>()), order => order.Id, id => id, (_, id) => id));
    }

    private StreamOutputs Outputs(int least)
    {
        var sales = Orders.Where(order => order.Amount >= least).LeftJoin(
            Silos.Streams.From(new LiveRows<Customer>("shop", "shop2.customers")), order => order.Customer, customer => customer.Id,
            (order, customer) => new Sale(order.Id, customer?.City, order.Amount ?? 0));
        var cities = sales.GroupBy(sale => sale.City).Select(g => new Sale(g.Min(sale => sale.Id), g.Key, g.Sum(sale => sale.Amount)));
        return sales.ToView("live_sales").And(cities.To(new KeyedTableOutput<Sale>("live_cities", ["City"])))
            .And(Orders.To(new KeyedTableOutput<Order>("live_orders", ["Id"])));
    }

    private sealed record Order(int Id, int? Customer, int? Amount);

    private sealed record Customer(int Id, int? City);

    private sealed record Sale(int Id, int? City, long Amount);
}
