using System.Text;
using Cluster.Data.Kafka;
using Cluster.Streams;
using Cluster.Tests.Locks;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>Tests writing to a Kafka topic.</summary>
/// <remarks>They run alone, because a garbage collection for another test can outlast the linger time and split a batch.</remarks>
[Collection(nameof(Alone))]
public sealed class KafkaSinkTests : IDisposable
{
    private readonly MockKafka _kafka = new(("notes", 1), ("wide", 16));

    public void Dispose() => _kafka.Dispose();

    // Java's murmur2 of "foobar" is -790332482, and its CRC-32 is 0x9EF61F95.
    [LongTheory]
    [InlineData(1, (-790332482 & int.MaxValue) % 16)]
    [InlineData(0, 5)]
    public async Task Key_GoesToJavasPartition_UnlessTheStreamIsOlder(int format, int partition)
    {
        await using var sink = Sink("wide", format);
        await sink.PublishAsync(1, [new("foobar", "")]);

        Assert.Equal(partition, Assert.Single(_kafka.Read("wide")).Partition.Value);
    }

    [LongFact]
    public async Task Topic_ThatIsMisspelt_IsNamed_AndNotCreated()
    {
        await using var sink = Sink("ntoes");

        Assert.Contains("no topic ntoes", (await Assert.ThrowsAsync<ClusterException>(() => sink.PublishAsync(1, [new("a", "")]))).Message);
        Assert.Equal(2, _kafka.Describe().Topics.Count);
    }

    [LongFact]
    public async Task Result_TooLarge_IsRefusedBeforeAnythingIsSent_AndTheOthersKeepTheirIds()
    {
        await using var sink = Sink("notes", format: 0);
        Note[] items = [new("a", ""), new("b", new string('x', 1_100_000)), new("c", "")];

        var error = await Assert.ThrowsAsync<BadResultsException>(() => sink.PublishAsync(7, items));
        Assert.Equal([1], error.Refused.Keys);
        Assert.Empty(_kafka.Read("notes"));

        await sink.PublishAsync(7, [items[0], items[2]]);
        Assert.Equal([$"{Guid.Empty:N}.0.7.0", $"{Guid.Empty:N}.0.7.2"], _kafka.Read("notes").Select(IdOf));
    }

    [LongFact]
    public async Task Ids_OfAnEpochRepeatedWithFewerItems_AreTheSame()
    {
        await using var first = Sink("notes");
        await using var second = Sink("notes");
        await first.PublishAsync(1, [new("a", ""), new("b", ""), new("b", "")]);
        await second.PublishAsync(1, [new("b", ""), new("b", "")]);

        var ids = _kafka.Read("notes").ConvertAll(IdOf);
        Assert.Distinct(ids[..3]);
        Assert.Equal(ids[1..3], ids[3..]);
    }

    [LongestTheory]
    [InlineData(false, "1 3")]
    [InlineData(true, "1 3 2 3")]
    public async Task Result_ThatOnlyTheBrokerRefuses_RepeatsOthersOnlyToKeepTheOrderOfItsKey(bool isTakenLater, string expected)
    {
        // The requests hold 1 2 3, then 1 2, then 1, 2 and 3 alone, and on the retry 2.
        const ErrorCode large = ErrorCode.MsgSizeTooLarge;
        _kafka.Answer(MockKafka.Produce, large, large, ErrorCode.NoError, large, ErrorCode.NoError, large);
        await using var sink = Sink("notes", settings: ("linger_ms", "500"));
        Note[] items = [new("a", "1"), new("b", "2"), new("b", "3")];

        Assert.Equal([1], (await Assert.ThrowsAsync<BadResultsException>(() => sink.PublishAsync(1, items))).Refused.Keys);
        Assert.Equal([1], (await Assert.ThrowsAsync<BadResultsException>(() => sink.PublishAsync(1, items))).Refused.Keys);
        await sink.PublishAsync(1, isTakenLater ? items : [items[0], items[2]]);

        Assert.Equal(expected, string.Join(' ', _kafka.Read("notes").Select(read => read.Message.Value[^3])));
    }

    private static string IdOf(ConsumeResult<string, string> read) =>
        Encoding.UTF8.GetString(read.Message.Headers.GetLastBytes("cluster-id"));

    private KafkaSink<Note> Sink(string topic, int format = 1, params (string, string)[] settings) =>
        new(new KafkaOutput<Note>("kafka", topic, "Key"), new StreamOutput("notes", 0, Format: format), _kafka.Clients(settings), null);

    private sealed record Note(string Key, string Text);
}
