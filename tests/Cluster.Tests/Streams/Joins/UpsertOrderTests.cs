using System.Text.Json;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Joins;

/// <summary>Two versions of a row pass through a join on different silos. Each keyed sink must match PostgreSQL's own join.</summary>
[Collection(nameof(StreamSilos))]
public sealed class UpsertOrderTests(StreamSilos silos, PostgresForStreams server) : PostgresTestBase(server)
{
    private const int Orders = 200;
    private const string Select = "SELECT concat_ws(' ', o.id, rev, city) FROM";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Row_WhoseJoinKeyChangesWithinAnEpoch_IsCurrentInEveryKeyedSink()
    {
        using var kafka = new MockKafka(("enriched", 2));
        foreach (var silo in silos.Silos)
            silo.Services.GetRequiredService<IConfiguration>()["ConnectionStrings:upserts"] = kafka.Address;

        await ExecuteAsync($"""
            CREATE TABLE customers (id int PRIMARY KEY, city text);
            CREATE TABLE orders (id bigint PRIMARY KEY, customer_id int, rev int);
            ALTER TABLE customers REPLICA IDENTITY FULL;
            ALTER TABLE orders REPLICA IDENTITY FULL;
            INSERT INTO customers SELECT i, 'city' || i FROM generate_series(1, 20) i;
            INSERT INTO orders SELECT i, 1 + i % 20, 0 FROM generate_series(1, {Orders}) i;
            CREATE TABLE latest (id bigint PRIMARY KEY, rev int, city text);
            CREATE TABLE as_of (id bigint PRIMARY KEY, rev int, city text)
            """);
        var stream = await Outputs(As("postgres")).StartAsync("upsert_order", Ended);
        await WaitForVersionsAsync(1);

        // One transaction gives both updates the same event time. The watermark then needs later changes of both tables.
        await ExecuteAsync("UPDATE orders SET rev = 1; UPDATE orders SET rev = 2, customer_id = 1 + (id / 10) % 20");
        await ExecuteAsync("INSERT INTO customers VALUES (0, ''); INSERT INTO orders VALUES (0, 0, 0)");
        await WaitForVersionsAsync(3);
        await Eventually.GivesAsync(() => silos.Streams.ReadViewAsync<Enriched>("upserts_as_of", Ended), rows => rows.Count == 3 * Orders);
        await stream.StopAsync(Ended);

        var expected = await QueryAsync($"{Select} orders o JOIN customers c ON c.id = customer_id WHERE o.id > 0 ORDER BY o.id");
        Assert.Equal(expected, await QueryAsync($"{Select} latest o ORDER BY id"));
        Assert.Equal(expected, await QueryAsync($"{Select} as_of o ORDER BY id"));
        Assert.Equal(expected, await Task.WhenAll(Enumerable.Range(1, Orders).Select(
            async id => (await silos.Client.Registers.Get<string>($"upserts/{id}").ReadAsync(cancellationToken: Ended)).Value!)));
        Assert.Equal(expected, kafka.Read("enriched").GroupBy(read => read.Message.Key)
            .Select(key => JsonSerializer.Deserialize<Enriched>(key.Last().Message.Value)!).OrderBy(row => row.Id).Select(TextOf));
        Assert.All(await WaitForVersionsAsync(3), version => Assert.Equal(version.Rev, version.Arrival));
        await stream.ForgetAsync(Ended);
    }

    private static string TextOf(Enriched row) => $"{row.Id} {row.Rev} {row.City}";

    private static Enriched Enrich(Order order, Customer? customer) => new(order.Id, order.Rev, customer?.City);

    private static EventStream<Order> Rows(EventStream<RowChange<Order>> changes) =>
        changes.Where(change => change.After is { Id: > 0 }).Select(change => change.After!);

    private StreamOutputs Outputs(string database)
    {
        var customers = silos.Streams.From(new PostgresChanges<Customer>(database, "customers"));
        var orders = silos.Streams.From(new PostgresChanges<Order>(database, "orders"));
        var latest = Rows(orders).LeftJoin(customers.AsTable(row => row.Id), order => order.CustomerId, Enrich);
        var history = customers.WithTime(change => change.Time, TimeSpan.Zero, Idleness.Never).AsTable(row => row.Id);
        var asOf = Rows(orders.WithTime(change => change.Time, TimeSpan.Zero, Idleness.Never))
            .LeftJoinAsOf(history, order => order.CustomerId, Enrich);
        return latest.To(new PostgresOutput<Enriched>(database, "latest", ["Id"]))
            .And(asOf.To(new PostgresOutput<Enriched>(database, "as_of", ["Id"])))
            .And(asOf.ToView("upserts_as_of"))
            .And(latest.Select(row => KeyValuePair.Create($"{row.Id}", TextOf(row))).To(new RegisterOutput<string>("upserts/")))
            .And(latest.To(new KafkaOutput<Enriched>("upserts", "enriched", Key: "Id")))
            .And(latest.KeyBy(row => row.Id).Process<int, Seen>((row, key) => key.Emit(new(row.Rev, key.State++))).ToView("upserts_seen"));
    }

    private Task<IReadOnlyList<Seen>> WaitForVersionsAsync(int versions) =>
        Eventually.GivesAsync(() => silos.Streams.ReadViewAsync<Seen>("upserts_seen", Ended), rows => rows.Count == versions * Orders);

    private sealed record Customer(int Id, string City);

    private sealed record Order(long Id, int CustomerId, int Rev);

    private sealed record Enriched(long Id, int Rev, string? City);

    private sealed record Seen(int Rev, int Arrival);
}
