using Cluster.Data.Kafka;
using Cluster.Streams;
using Microsoft.Extensions.Time.Testing;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Tests reading a Kafka partition.</summary>
public sealed class KafkaSourceTests : IDisposable
{
    private readonly MockKafka _kafka = new(("sales", 1));
    private readonly List<Purchase> _events = [];

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _kafka.Dispose();

    [LongFact]
    public async Task Message_ThatDoesNotParse_IsBad_AndCanBePassed()
    {
        foreach (var value in new[] { """{"shop":"a","price":1}""", "oops", null, """{"shop":"b","price":2}""" })
            await _kafka.ProduceAsync("sales", 0, value);

        await using var reader = await Source("sales").OpenAsync("0", null, Ended);
        await ReadUntilAsync(reader, _ => reader.Bad is not null);
        Assert.Equal(("oops", "sales, partition 0, offset 1", "1"), (reader.Bad!.Event, reader.Bad.Place, reader.Position));

        reader.PassBad();
        Assert.Equal("2", reader.Position);
        await ReadUntilAsync(reader, _ => _events.Count == 2);
        Assert.Equal("sales, partition 0, offset 3", reader.PlaceOf(0));
        Assert.Equal(["a", "b"], _events.Select(sale => sale.Shop));
    }

    [LongFact]
    public async Task Message_OfASchemaRegistry_IsReadIfItIsJson()
    {
        await _kafka.ProduceAllAsync("sales", 0, $"\0\0\0\0\a{Sale("a")}", "\0\0\0\0\a\u0002b");
        await using var reader = await Source("sales").OpenAsync("0", null, Ended);

        await ReadUntilAsync(reader, _ => reader.Bad is not null);

        Assert.Equal("a", Assert.Single(_events).Shop);
        Assert.Contains("Avro", reader.Bad!.Error);
    }

    [LongFact]
    public async Task Topic_RecreatedWhileItIsRead_IsAGap()
    {
        var time = new FakeTimeProvider();
        await using var reader = await new KafkaSource<Purchase>(new("kafka", "sales"), _kafka.Clients(), time).OpenAsync("0", null, Ended);
        await ReadUntilAsync(reader, hasMore => !hasMore);

        _kafka.Recreate("sales", 1);
        time.Advance(TimeSpan.FromMinutes(1));

        await ReadUntilAsync(reader, _ => reader.NeedsSkip);
        Assert.Contains("created again", reader.Bad!.Error);
    }

    [LongFact]
    public async Task Log_AfterANewLeader_GoesOn_UnlessItWasTruncated()
    {
        await _kafka.ProduceAllAsync("sales", 0, Sale("a"), Sale("b"));
        var (position, origin) = await ReadAsync(Source("sales"), null, null, count: 2);
        _kafka.ElectLeader("sales", 0);
        await _kafka.ProduceAllAsync("sales", 0, Sale("c"), Sale("d"), Sale("e"));
        await ReadAsync(Source("sales"), position, origin, count: 5);

        // The mock cannot truncate. These are positions after more messages of the first leader, which the second never had.
        var error = await Assert.ThrowsAsync<ClusterException>(() => ReadAsync(Source("sales"), "4", origin, count: 6));
        await ReadAsync(Source("sales", ("auto_offset_reset", "earliest")), "4", origin, count: 8);
        await ReadAsync(Source("sales", ("auto_offset_reset", "earliest")), "9", origin, count: 11);

        Assert.Contains("truncated sales, partition 0", error.Message);
        Assert.Equal("abcdecdecde", string.Concat(_events.Select(sale => sale.Shop)));
    }

    [LongFact]
    public async Task Position_OfAnEarlierRelease_GoesOn_AndStaysANumber()
    {
        await _kafka.ProduceAllAsync("sales", 0, Sale("a"), Sale("b"));

        var (position, _) = await ReadAsync(Source("sales"), "1", null, count: 1);

        Assert.Equal(("b", "2"), (Assert.Single(_events).Shop, position));
    }

    [LongTheory]
    [InlineData("OAUTHBEARER")]
    [InlineData("AWS_MSK_IAM")]
    public void Login_ThatNeedsACallback_IsRefused(string mechanism) => Assert.Contains(
        "SCRAM",
        Assert.Throws<ClusterException>(() => Source("sales", ("security_protocol", "SASL_SSL"), ("sasl_mechanism", mechanism))).Message);

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Broker_DownOrSilent_IsWaitedForUntilItAnswers(bool isDown)
    {
        await using var relay = _kafka.UseRelay();
        await using var reader = await Source("sales").OpenAsync("0", null, Ended);
        await ReadUntilAsync(reader, hasMore => !hasMore);

        if (isDown)
            await relay.StopAsync();
        else
            _kafka.Delay(TimeSpan.FromMinutes(10));

        await ReadUntilAsync(reader, _ => reader.Waiting is not null);
        Assert.Contains("ConnectionStrings:kafka", reader.Waiting);

        _kafka.Delay(TimeSpan.Zero);
        await relay.RestartAsync();
        await ReadUntilAsync(reader, hasMore => !hasMore && reader.Waiting is null);
    }

    [LongFact]
    public async Task Silence_OfAPartition_CountsOnlyWhileItsBrokerAnswers()
    {
        await using var relay = _kafka.UseRelay();
        var (time, minute) = (new FakeTimeProvider(), TimeSpan.FromMinutes(1));
        await using var reader = await new KafkaSource<Purchase>(new("kafka", "sales"), _kafka.Clients(), time).OpenAsync("0", null, Ended);
        await ReadUntilAsync(reader, hasMore => !hasMore);
        _kafka.Delay(TimeSpan.FromMinutes(10));

        time.Advance(minute);
        Assert.False(await reader.ReadAsync(_events, 100, Ended));
        Assert.Equal(minute, reader.CheckStaleness());

        _kafka.Delay(TimeSpan.Zero);
        await relay.RestartAsync();
        await ReadUntilAsync(reader, _ =>
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            return reader.CheckStaleness() < minute;
        });
    }

    [LongFact]
    public async Task Broker_ThatIsDown_IsNamedWithTheCause()
    {
        await using var relay = _kafka.UseRelay();
        await relay.StopAsync();

        var error = await Assert.ThrowsAsync<ClusterException>(() => Source("sales").FindPartsAsync(Ended).AsTask());

        Assert.Contains(_kafka.Address, error.Message);
    }

    [LongFact]
    public async Task Group_ThatIsNotAuthorized_IsNamed()
    {
        // A real broker refuses every time. The client may drop its first connection before it has read the answer, and ask again.
        _kafka.Answer(MockKafka.FindCoordinator, [.. Enumerable.Repeat(ErrorCode.GroupAuthorizationFailed, 100)]);
        await using var reader = await Source("sales").OpenAsync("0", null, Ended);

        var error = await Assert.ThrowsAsync<ClusterException>(() => ReadUntilAsync(reader, _ => false));

        Assert.Contains("group cluster-streams", error.Message);
    }

    [LongFact]
    public async Task Topic_ThatIsMisspelt_IsNamed_AndNotCreated()
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() => Source("slaes").FindPartsAsync(Ended).AsTask());

        Assert.Contains("no topic slaes", error.Message);
        Assert.Equal("sales", Assert.Single(_kafka.Describe().Topics).Topic);
    }

    private static string Sale(string shop) => $$"""{"shop":"{{shop}}","price":1}""";

    private KafkaSource<Purchase> Source(string topic, params (string, string)[] settings) =>
        new(new KafkaTopic<Purchase>("kafka", topic), _kafka.Clients(settings), TimeProvider.System);

    /// <summary>Reads until the test has some events in all.</summary>
    private async Task<(string Position, string? Origin)> ReadAsync(KafkaSource<Purchase> source, string? at, string? origin, int count)
    {
        await using var reader = await source.OpenAsync("0", at, origin, Ended);
        await ReadUntilAsync(reader, _ => _events.Count >= count);
        return (reader.Position, reader.Origin);
    }

    private Task ReadUntilAsync(IStreamReader<Purchase> reader, Func<bool, bool> isDone) =>
        Eventually.GivesAsync(() => reader.ReadAsync(_events, 100, Ended).AsTask(), isDone);
}
