using System.Text.Json;
using Cluster.Streams;
using Cluster.Streams.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams;

/// <summary>Tests partitioned files and processing-time windows, which <see cref="NexmarkTests"/> cannot simulate.</summary>
[Collection(nameof(StreamSilos))]
public sealed class NexmarkFileAndClockTests(StreamSilos cluster) : IDisposable
{
    private static readonly Nexmark.Event[] Events = [.. Nexmark.Generate(1000)];
    private static DateTime _clock;
    private readonly TemporaryFolder _folder = new();

    private string Input => _folder.File("events.jsonl");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Query10_WritesEachBidToTheFolderOfItsMinute()
    {
        var (query, ended) = (Nexmark.Queries[10], TestContext.Current.CancellationToken);
        Write(Events);
        var stream = await query.Stream(cluster.Streams.From(new JsonFiles<Nexmark.Event>(Input)))
            .Select(row => new Logged(row.A, row.B, row.C, row.Rest[..10], row.Rest[11..]))
            .To(new TableOutput<Logged>("nexmark", ["Dt", "Hm"])).StartAsync("nexmark", ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(ended), status => status.Events == Events.Length);
        await stream.StopAsync(ended);

        var store = cluster.Silos[0].Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"];
        Assert.Equal(Ask(query.Sql), Ask($"SELECT Id, Person, Price, Dt, Hm FROM '{store}/**/Dt=*/Hm=*/*.parquet'"));
    }

    [LongFact]
    public void Query12_CountsEachBidInTheWindowOfItsArrival()
    {
        var (simulated, arrived) = (new SimulatedEvents(), new List<Nexmark.Event>());
        var counts = simulated.Add<Nexmark.Event>(arrived).Where(one => one.Kind == "bid")
            .WithTime(_ => _clock, TimeSpan.Zero, Idleness.After(TimeSpan.FromSeconds(5)))
            .TumblingWindow(TimeSpan.FromSeconds(10)).GroupBy(bid => bid.Person)
            .Select(g => new Nexmark.Row(g.Key, g.Count(), g.Start.Second));
        var stream = new SteppedStream(simulated, SteppedStream.Output(counts));
        foreach (var (second, batch) in Events.Chunk(30).Index())
        {
            _clock = DateTime.UnixEpoch.AddSeconds(second);
            arrived.AddRange(batch);
            stream.Run(1);
            stream.Restart();
        }

        stream.Run(20);

        Write(Events.Select((one, number) => one with { Second = number / 30 }));
        Assert.Equal(
            Ask("SELECT Person, count(*), Second // 10 * 10 FROM bid GROUP BY ALL"),
            NexmarkTests.Sorted(simulated.ResultsOf<Nexmark.Row>(0)));
    }

    private void Write(IEnumerable<Nexmark.Event> events) => File.WriteAllLines(Input, events.Select(one => JsonSerializer.Serialize(one)));

    private List<Nexmark.Row> Ask(string query) => NexmarkTests.Sorted(NexmarkTests.AskDuckDb(query, Input));

    private sealed record Logged(long Id, long Person, long Price, string Dt, string Hm);
}
