using System.Text.Json;
using Cluster.Silo.Streams.Hosting;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Cluster.Tests.Sql.Planning;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Streams;

/// <summary>Tests SQL streams whose state is spread over a changing number of silos. A single DuckDB is the reference.</summary>
public sealed class SpreadStateTests : IAsyncDisposable
{
    /// <summary>One query for each way in which silos share a result. The first has too few keys for that.</summary>
    private static readonly (string Query, bool HasSink)[] Streams =
    [
        ("SELECT n, count(*) AS c, approx_count_distinct(k) AS d FROM EVENTS GROUP BY n", true),
        ("SELECT k, count(*) AS c FROM EVENTS GROUP BY k HAVING sum(n) % 20 = 1", true),
        ("SELECT k, sum(n / 4) AS c FROM EVENTS GROUP BY k HAVING sum(n) % 20 = 1", true),
        ("SELECT k, count(*) AS c FROM EVENTS GROUP BY k ORDER BY sum(n) DESC, k LIMIT 7 OFFSET 2", true),
        ("SELECT k, arg_max(n, n) AS c FROM EVENTS GROUP BY k ORDER BY sum(n) DESC, k LIMIT 7", false),
        ("SELECT minute(window_start) AS m, k FROM MINUTES GROUP BY window_start, k HAVING median(n) = 7", true),
        ("SELECT minute(window_start) AS m, k FROM MINUTES GROUP BY window_start, k "
            + "QUALIFY rank() OVER (PARTITION BY window_start ORDER BY sum(n) DESC) <= 3", true),
    ];

    private readonly EmbeddedCluster _cluster = new();
    private readonly Orders _referee = new();
    private ClusterClient _client = null!;
    private StreamFinder _finder = null!;
    private int _events;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Input => $"('{_referee.Folder.File("in-*.jsonl")}', columns = {{k: 'VARCHAR', n: 'BIGINT', t: 'TIMESTAMP'}})";

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _referee.Dispose();
    }

    [LongestFact]
    public async Task Results_WhileSilosJoinAndLeave_EqualOneDuckDb()
    {
        var first = await StartSiloAsync("first");
        _client = await _cluster.StartClientAsync();
        Grow(1000, minute: 0);
        foreach (var (i, (query, hasSink)) in Streams.Index())
        {
            var text = query.Replace("MINUTES", "tumble(EVENTS, t, INTERVAL 1 MINUTE, lateness => INTERVAL 0 SECOND)")
                .Replace("EVENTS", $"follow{Input}");
            var into = hasSink ? $"INTO '{SinkOf(i)}' CHANGES AS op" : "";
            await _client.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM s{i} {into} AS {text}"), Token);
        }

        await CheckAsync(silos: 1);
        var second = await StartSiloAsync("second");
        await StartSiloAsync("third");
        Grow(100, minute: 1);
        await CheckAsync(silos: 1);

        // The epoch that spreads the state has only late events.
        Grow(8000, minute: 0, isLate: true);
        await CheckAsync(silos: 3);
        Assert.Equal(16_000, (await _client.Streams.Get("s6").GetStatusAsync(Token)).Late);
        Grow(2000, minute: 1);
        Grow(300, minute: 2);
        await CheckAsync(silos: 3);

        var published = File.ReadAllText(SinkOf(2));
        await _cluster.StopAsync(first);
        await CheckAsync(silos: 2);
        foreach (var i in Enumerable.Range(0, Streams.Length))
            await _client.Streams.Get($"s{i}").StopAsync(Token);

        await CheckAsync(silos: 2);
        Assert.Equal(published, File.ReadAllText(SinkOf(2)));
        Grow(3000, minute: 2);
        foreach (var i in Enumerable.Range(0, Streams.Length))
            await _client.Sql.ExecuteAsync(SqlQuery.FromText($"ALTER STREAM s{i} START"), Token);

        await CheckAsync(silos: 2);
        await _cluster.StopAsync(second);
        Grow(500, minute: 3);
        await CheckAsync(silos: 1);
    }

    [LongFact]
    public async Task Document_InPieces_IsReadAndDeletedWhole()
    {
        var documents = (await StartSiloAsync("only")).Services.GetRequiredService<StreamServices>().Documents("test", Token);
        var content = new byte[9 << 20];
        new Random(1).NextBytes(content);

        await documents.WriteAsync("large", content);

        Assert.Equal(content, await documents.ReadAsync("large"));
        await documents.DeleteAsync(["large.1"]);
        Assert.Null(await documents.FindAsync("large"));
        await documents.DeleteAsync(["large"]);
        Assert.Null(await documents.FindAsync("large.2"));
    }

    private async Task<IHost> StartSiloAsync(string name)
    {
        var silo = await _cluster.StartSiloAsync(
            name, settings: new() { ["Cluster:Sql:Worker"] = QueryFiles.Worker, ["Cluster:Sql:Queries"] = "1" });
        _finder = silo.Services.GetRequiredService<StreamFinder>();
        return silo;
    }

    private string SinkOf(int stream) => _referee.Folder.File($"s{stream}.jsonl");

    private void Grow(int count, int minute, bool isLate = false)
    {
        for (var file = 0; file < 2; file++, _events += count)
        {
            var lines = _referee.Lines($$"""
                SELECT to_json({k: sha256(nullif(draw(range, 1, 9000), 5)::VARCHAR), n: draw(range, 2, 50),
                    t: '2024-03-01 00:0{{minute}}:{{(isLate ? 10 : 30)}}'}) FROM range({{_events}}, {{_events + count}})
                """);
            File.AppendAllText(_referee.Folder.File($"in-{file}.jsonl"), string.Concat(lines.Select(line => $"{line}\n")));
        }
    }

    private async Task CheckAsync(int silos)
    {
        _referee.Run($"""
            CREATE OR REPLACE TABLE EVENTS AS FROM read_json{Input};
            CREATE OR REPLACE VIEW MINUTES AS SELECT *, date_trunc('minute', t) AS window_start FROM EVENTS WHERE second(t) = 30
            """);
        foreach (var (i, (query, hasSink)) in Streams.Index())
        {
            await Eventually.GivesAsync(() => _client.Streams.Get($"s{i}").GetStatusAsync(Token), status => status.Events == _events);
            await Eventually.GivesAsync(
                async () => (await _finder.LocateAsync($"s{i}", Token))!.State.Count(stored => stored.Documents.Length > 0),
                holders => holders == (i == 0 ? 1 : silos));
            var view = (await _client.Streams.ReadViewAsync<JsonElement>($"s{i}", Token)).Select(row => row.GetRawText());
            var rows = $"SELECT to_json(r)::VARCHAR FROM ({query}) r";
            Assert.Equal(_referee.Lines(rows), view.Order(StringComparer.Ordinal));
            Assert.True(!query.Contains("LIMIT") || view.SequenceEqual(_referee.Run(rows).Select(row => (string)row[0])));
            if (hasSink)
            {
                var final = _referee.Lines(query.Contains("MINUTES") ? $"{rows} WHERE m < (SELECT minute(max(t)) FROM EVENTS)" : rows);
                await Eventually.GivesAsync(() => Task.FromResult(SinkChanges.Apply(SinkOf(i))), final.SequenceEqual);
            }
        }
    }
}
