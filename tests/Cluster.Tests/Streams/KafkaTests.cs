using Cluster.Streams;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams;

/// <summary>Streams that read and write topics.</summary>
[Collection(nameof(StreamSilos))]
public sealed class KafkaTests(StreamSilos cluster)
{
    private static readonly string[] Recreated = ["recreated_sql", "recreated_typed"];

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Topic_IsReadOnceThroughAStop_AndPastAMessageThatDoesNotFit()
    {
        using var kafka = new MockKafka(("sales", 2), ("shops", 2));
        foreach (var silo in cluster.Silos)
            silo.Services.GetRequiredService<IConfiguration>()["ConnectionStrings:kafka"] = kafka.Address;

        await kafka.ProduceAsync("sales", 0, """{"shop":"a","price":1}""");
        await kafka.ProduceAsync("sales", 1, null);
        await kafka.ProduceAsync("sales", 1, """{"_shop":"b","price":2}""");
        var outputs = Outputs(cluster.Streams.From(new KafkaTopic<Purchase>("kafka", "sales")).Select(sale => sale.Shop));
        var stream = await outputs.StartAsync("kafka", Ended);
        await cluster.ShowsAsync("from_kafka", "a", "b");
        await stream.StopAsync(Ended);

        await kafka.ProduceAsync("sales", 1, "c");
        await outputs.StartAsync("kafka", Ended);
        await Eventually.GivesAsync(
            () => stream.GetStatusAsync(Ended), status => status.Problem?.Contains("sales, partition 1, offset 2") == true);
        await Outputs(cluster.Streams.From(new KafkaTopic<string>("kafka", "sales"))).StartAsync("kafka", Ended);
        await cluster.ShowsAsync("from_kafka", "a", "b", "c");
        await stream.StopAsync(Ended);

        var written = kafka.Read("shops").Select(read => read.Message).OrderBy(message => message.Key).ToList();
        Assert.Equal(["a", "b", "c"], written.Select(message => message.Key));
        Assert.Equal("""{"Shop":"a","Total":1}""", written[0].Value);
        Assert.Distinct(written.Select(message => Convert.ToHexString(message.Headers.GetLastBytes("cluster-id"))));

        static StreamOutputs Outputs(EventStream<string> shops) =>
            shops.ToView("from_kafka")
                .And(shops.Select(shop => new Takings(shop, 1)).To(new KafkaOutput<Takings>("kafka", "shops", Key: "shop")));
    }

    [LongestFact]
    public async Task Topic_RecreatedAndRefilledDuringAStop_IsAGap_AndIsReadWholeAfterOneSkip()
    {
        using var kafka = new MockKafka(("numbers", 2));
        using var folder = new TemporaryFolder();
        var sql = cluster.Client.Sql;
        cluster.Connect("recreated", kafka.Address);
        await ProduceAsync(1);
        await sql.RunAsync($"CREATE STREAM recreated_sql DEAD LETTERS INTO '{folder.Path}/bad.jsonl' "
            + "AS SELECT sum(price) AS total FROM follow_kafka('recreated', 'numbers')");
        var outputs = cluster.Streams.From(new KafkaTopic<Purchase>("recreated", "numbers"))
            .GroupBy(sale => sale.Shop).Select(shop => new Takings(shop.Key, shop.Sum(sale => sale.Price))).ToView("recreated_typed");
        await outputs.StartAsync("recreated_typed", Ended);
        await ShowsAsync(2);
        await EachAsync("STOP");

        kafka.Recreate("numbers", 2);
        await ProduceAsync(10, 100);
        await sql.RunAsync("ALTER STREAM recreated_sql START");
        await outputs.StartAsync("recreated_typed", Ended);
        foreach (var name in Recreated)
            await Eventually.GivesAsync(() => cluster.Streams.Get(name).GetStatusAsync(Ended), status => status.HeldAt is not null);

        await ShowsAsync(2, "stale.");
        await EachAsync("SKIP");
        await ShowsAsync(222);
        await Task.WhenAll(Recreated.Select(name => sql.RunAsync($"DROP STREAM {name}")));

        Task EachAsync(string action) => Task.WhenAll(Recreated.Select(name => sql.RunAsync($"ALTER STREAM {name} {action}")));

        Task ShowsAsync(int total, string schema = "") => Task.WhenAll(
            sql.BecomesAsync($"FROM {schema}recreated_sql", $"{total}"),
            cluster.ShowsAsync($"{schema}recreated_typed", new Takings("a", total)));

        Task ProduceAsync(params int[] prices) => Task.WhenAll(Enumerable.Range(0, 2).Select(partition =>
            kafka.ProduceAllAsync("numbers", partition, [.. prices.Select(price => $$"""{"shop":"a","price":{{price}}}""")])));
    }

    [LongFact]
    public async Task Start_WithoutTheConnectionString_NamesTheKey()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(
            () => cluster.Streams.From(new KafkaTopic<string>("missing", "sales")).ToView("never").StartAsync("never", Ended));

        Assert.Contains("ConnectionStrings:missing", refusal.Message, StringComparison.Ordinal);
    }
}
