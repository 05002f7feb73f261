using System.Collections.Concurrent;
using System.Net;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Testing;

namespace Cluster.Tests.Streams.Calls;

public sealed class SelectAsyncTests
{
    private static readonly DateTime Noon = new(2025, 3, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly ConcurrentDictionary<int, int> Attempts = [];

    [Fact]
    public void Results_OfCallsThatOvertakeEachOther_KeepTheirOrder()
    {
        var (numbers, factor) = (Enumerable.Range(0, 40).Reverse().ToList(), 3);

        var results = PipelineTest.Run(
            (EventStream<int> events) => events.SelectAsync(
                async number =>
                {
                    await Task.Delay(number % 5 == 4 ? 2 : 0);
                    return number * factor;
                },
                concurrency: 4).SelectAsync(number => Task.FromResult($"{number}")),
            numbers, seeds: 6);

        Assert.Equal(numbers.Select(number => $"{number * 3}"), results);
    }

    [Fact]
    public void Windows_AroundCalls_HaveTheEventsThatWereInTime()
    {
        var random = new Random(1);
        var seconds = Enumerable.Range(0, 80).Select(second => second + random.Next(12)).ToList();
        var inTime = seconds.Where((second, i) => (second / 10 * 10) + 10 > seconds.Take(i + 1).Max() - 2).ToList();

        var results = PipelineTest.Run(
            (EventStream<int> events) => events.WithTime(second => Noon.AddSeconds(second), TimeSpan.FromSeconds(2), Idleness.Never)
                .SelectAsync(second => Task.FromResult(second % 3))
                .TumblingWindow(TimeSpan.FromSeconds(10)).CountByKey()
                .SelectAsync(count => Task.FromResult(count.Value))
                .GroupBy(_ => 0).Select(g => g.Sum(count => count)),
            seconds, seeds: 6);

        Assert.NotEqual(seconds.Count, inTime.Count);
        Assert.Equal(inTime.GroupBy(second => second / 10).OrderBy(g => g.Key).Select(g => g.LongCount()), results);
    }

    [Fact]
    public void TransientFailures_AreRepeated_AndOthersAreDeadLetters()
    {
        var events = new SimulatedEvents();
        var results = events.Add<int>([0, 1, 2, 3, 4]).SelectAsync(
            number => (number, Attempts.AddOrUpdate(number, 1, (_, count) => count + 1)) switch
            {
                (0, 1) => throw new SiloUnavailableException(),
                (1, 1) => throw new InvalidOperationException("wrapped", new HttpRequestException("", null, HttpStatusCode.BadGateway)),
                (2, _) => throw new HttpRequestException("no such customer", null, HttpStatusCode.NotFound),
                _ => Task.FromResult(number),
            }).Where(number => number != 4);
        var stream = new SteppedStream(
            events, SteppedStream.Output(results), EventStream<DeadLetter>.OutputOf(new SimulatedSink<DeadLetter>(), new([], [])));

        stream.Run();

        Assert.Equal([0, 1, 3], events.ResultsOf<int>(0));
        Assert.Equal([new DeadLetter("2", "event 3 of input 0", "no such customer")], events.ResultsOf<DeadLetter>(1));
        Assert.Equal((1, 1, 1), (Attempts[2], stream.Record.Counts.SetAside, stream.Record.Counts.Filtered));
    }

    [Fact]
    public void Call_ThatNeverEnds_TimesOut()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => PipelineTest.Run(
            (EventStream<int> events) => events.SelectAsync(_ => new TaskCompletionSource<int>().Task, 1, TimeSpan.FromMilliseconds(1)),
            [1]));

        Assert.Contains("did not finish within", failure.Message);
    }

    [Fact]
    public void Pipelines_ThatCannotWork_AreRefused()
    {
        using var file = new MemoryStream();

        Assert.Contains("'file'", Refusal(events => events.SelectAsync(async _ => await file.ReadAsync(new byte[1]))));
        Assert.Contains("LocalCluster", Refusal(events => events.Predict("any")));
        Assert.Contains("concurrency", Refusal(events => events.SelectAsync(n => Task.FromResult(n), concurrency: 0)));
        Assert.Contains("running", Refusal(events => events.CountByKey().SelectAsync(count => Task.FromResult(count.Value))));
        Assert.Contains("WithTime", Refusal(events => events.SelectAsync(_ => Task.FromResult(Noon)).WithTime(time => time)
            .TumblingWindow(TimeSpan.FromHours(1)).CountByKey()));
        Assert.Contains("WithTime", Refusal(events => events.WithTime(_ => Noon).SelectAsync(_ => Task.FromResult(Noon)).WithTime(t => t)));

        static string Refusal<T>(Func<EventStream<int>, EventStream<T>> pipeline) =>
            Assert.ThrowsAny<SystemException>(() => PipelineTest.Run(pipeline, [1], seeds: 1)).Message;
    }

    [Theory]
    [InlineData(false, 10)]
    [InlineData(false, 1000)]
    [InlineData(true, 10)]
    [InlineData(true, 1000)]
    public void ReadAhead_BehindABacklog_SettlesAtAboutASecondOfCalls(bool isIndirect, int perSecond)
    {
        var (now, read) = (0L, 0L);
        var ahead = new ReadAhead(least: 4, isIndirect, () => now);
        for (var epoch = 0; epoch < 20; epoch++)
        {
            for (read = 0; ahead.LimitAfter(read) > 0; read++)
            {
                if (!isIndirect)
                    ahead.Add();
            }

            while (ahead.Pending < read)
                ahead.Add();
            for (; ahead.Pending > 0; ahead.Remove(1))
                now += TimeSpan.TicksPerSecond / perSecond;
            ahead.EndEpoch();
        }

        Assert.InRange(read, perSecond / 2, perSecond * 2);
    }
}
