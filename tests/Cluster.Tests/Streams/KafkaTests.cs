using Cluster.Streams;
using Cluster.Tests.Hosting;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams;

/// <summary>Topics at librdkafka's mock broker, which lives in a client and listens on loopback.</summary>
[Collection(nameof(StreamSilos))]
public sealed class KafkaTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Topic_IsReadOnceThroughAStop_AndPastAMessageThatDoesNotFit()
    {
        using var broker = new ProducerBuilder<Null, string?>([new("test.mock.num.brokers", "1")]).SetLogHandler((_, _) => { }).Build();
        using var admin = new DependentAdminClientBuilder(broker.Handle).Build();
        var address = admin.GetMetadata(TimeSpan.FromMinutes(1)).Brokers.Select(one => $"{one.Host}:{one.Port}").Single();
        foreach (var silo in cluster.Silos)
        {
            silo.Services.GetRequiredService<IConfiguration>()["ConnectionStrings:kafka"] = address;
        }

        await ProduceAsync(0, """{"shop":"a","price":1}""");
        await ProduceAsync(1, null);
        await ProduceAsync(1, """{"_shop":"b","price":2}""");
        var outputs = Outputs(cluster.Streams.From(new KafkaTopic<Purchase>("kafka", "sales")).Select(sale => sale.Shop));
        var stream = await outputs.StartAsync("kafka", Ended);
        await cluster.ShowsAsync("from_kafka", "a", "b");
        await stream.StopAsync(Ended);

        await ProduceAsync(1, "c");
        await outputs.StartAsync("kafka", Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Problem?.StartsWith("Offset 2 of sales, partition 1,", StringComparison.Ordinal) == true);
        await Outputs(cluster.Streams.From(new KafkaTopic<string>("kafka", "sales"))).StartAsync("kafka", Ended);
        await cluster.ShowsAsync("from_kafka", "a", "b", "c");
        await stream.StopAsync(Ended);

        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig { BootstrapServers = address, GroupId = "test", EnableAutoCommit = false }).Build();
        consumer.Assign(admin.GetMetadata("shops", TimeSpan.FromMinutes(1)).Topics[0].Partitions.Select(part => new TopicPartitionOffset("shops", part.PartitionId, Offset.Beginning)));
        var written = Enumerable.Range(0, 3).Select(_ => consumer.Consume(TimeSpan.FromMinutes(1)).Message).OrderBy(message => message.Key).ToList();
        Assert.Equal(["a", "b", "c"], written.Select(message => message.Key));
        Assert.Equal("""{"Shop":"a","Total":1}""", written[0].Value);
        Assert.Distinct(written.Select(message => Convert.ToHexString(message.Headers.GetLastBytes("cluster-id"))));

        Task ProduceAsync(int partition, string? value) => broker.ProduceAsync(new TopicPartition("sales", partition), new() { Value = value }, Ended);

        static StreamOutputs Outputs(EventStream<string> shops) =>
            shops.ToView("from_kafka").And(shops.Select(shop => new Takings(shop, 1)).To(new KafkaOutput<Takings>("kafka", "shops", Key: "shop")));
    }

    [Fact]
    public async Task Start_WithoutTheConnectionString_NamesTheKey()
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => cluster.Streams.From(new KafkaTopic<string>("missing", "sales")).ToView("never").StartAsync("never", Ended));

        Assert.Contains("ConnectionStrings:missing", refusal.Message, StringComparison.Ordinal);
    }
}
