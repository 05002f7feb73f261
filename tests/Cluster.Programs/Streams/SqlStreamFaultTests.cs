using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.TestKit.Silos;

namespace Cluster.Programs.Streams;

/// <summary>Random SQL streams on real silo processes that are killed, with their workers, while the input grows.</summary>
public sealed class SqlStreamFaultTests : IDisposable
{
    private const int ExpirySeconds = 60;

    private const string Columns = "columns = {k: 'VARCHAR', g: 'BIGINT', n: 'BIGINT', d: 'DECIMAL(18,2)', t: 'TIMESTAMP'}";

    private const string LongKey = "sha256(k) || sha256(k || 'a') || sha256(k || 'b') || sha256(k || 'c') || sha256(k || 'd')";

    /// <summary>Applies a sink's changes in order, and compares the outcome and the view with the query over the whole input.</summary>
    private const string Referee = """
        import collections, duckdb, json, sys
        query, sink, view = sys.argv[1:]
        def rows(query): return sorted(row for row, in duckdb.sql(f"SELECT r::VARCHAR FROM ({query}) r").fetchall())
        held = collections.Counter()
        for row in map(json.loads, open(sink)):
            sign = row.pop("op", 1)
            held[json.dumps(row)] += sign
            assert held[json.dumps(row)] >= 0, f"{row} was removed and never added: {query}"
        with open(sink + ".held", "w") as file: file.write("\n".join(held.elements()))
        columns = {column[0]: column[1] for column in duckdb.sql("DESCRIBE " + query).fetchall()}
        expected = rows(query)
        assert expected == rows(f"FROM read_json('{sink}.held', columns = {columns})"), "the sink of " + query
        assert expected == sorted(json.load(open(view))), "the view of " + query
        print(len(expected))
        """;

    private readonly TemporaryFolder _folder = new();
    private int _events;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact(Timeout = 600_000)]
    public async Task RandomQueries_WhileSilosAndWorkersAreKilled_EqualOneDuckDb()
    {
        await Python.SkipWithoutAsync("duckdb");
        var seed = Random.Shared.Next();
        TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}");
        var random = new Random(seed);
        await using var silos = await SiloProcesses.StartShippedAsync(Ended);
        var cluster = await silos.ConnectAsync(Ended);
        var expired = DateTime.UtcNow.AddSeconds(ExpirySeconds);
        var (queries, input) = (Queries(random, expired), $"('{_folder.File("in-*.jsonl")}', {Columns})");
        Grow(random, 1000);
        foreach (var (i, query) in queries.Index())
        {
            var text = query.Replace("MINUTES", "tumble(EVENTS, t, INTERVAL 1 MINUTE, lateness => INTERVAL 0 SECOND)")
                .Replace("EVENTS", $"follow{input}");
            await cluster.Sql.ExecuteAsync(
                SqlQuery.FromText($"CREATE STREAM s{i} INTO '{_folder.File($"s{i}.jsonl")}' CHANGES AS op AS {text}"), Ended);
        }

        var killing = KillAsync(silos, cluster, new Random(seed));
        while (!killing.IsCompleted || DateTime.UtcNow <= expired)
        {
            Grow(random, random.Next(20));
            await Task.Delay(100, Ended);
        }

        await killing;
        await silos.RestartAllAsync(Ended);
        cluster = await silos.ConnectAsync(Ended);

        // These events pass no filter, and close the last window.
        Grow(random, 1, """{"t": "2025-01-01 00:00:00"}""");
        await ReadAsync(cluster, _events);
        await Eventually.GivesAsync(() => cluster.Streams.Get("s0").GetStatusAsync(Ended), status => status.Watermark?.Year == 2025);
        foreach (var (i, query) in queries.Index())
        {
            var job = cluster.Streams.Get($"s{i}");
            await job.StopAsync(Ended);
            var view = await cluster.Sql.QueryAsync<string>(SqlQuery.FromText($"SELECT r::VARCHAR FROM s{i} r"), Ended);
            var text = query.Replace("MINUTES", "(SELECT *, date_trunc('minute', t) AS window_start FROM EVENTS)")
                .Replace("EVENTS", $"read_json{input}");

            var rows = await Python.RunAsync(
                Referee, text, _folder.File($"s{i}.jsonl"), _folder.Write("view.json", JsonSerializer.Serialize(view)));
            Assert.NotEqual(0, rows.GetInt32());
            Assert.Equal(_events, EventsOf(await job.GetStatusAsync(Ended)));
        }
    }

    private static Task<IReadOnlyList<StreamStatus>> ReadAsync(ClusterClient cluster, int events) => Eventually.GivesAsync(
        () => cluster.Streams.ListAsync(Ended),
        streams => streams.All(status => status.State == StreamState.Running
            ? EventsOf(status) >= events
            : throw new InvalidOperationException($"{status}")));

    /// <summary>A LEFT JOIN follows its file, whose four rows count as events.</summary>
    private static long EventsOf(StreamStatus status) =>
        status.Events - (status.Query!.Contains("LEFT JOIN", StringComparison.Ordinal) ? 4 : 0);

    /// <summary>Kills a silo's child processes, where Linux lists them.</summary>
    private static void KillWorkers(SiloProcess silo)
    {
        foreach (var folder in OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
        {
            try
            {
                if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id)
                    && File.ReadLines($"{folder}/status").Contains($"PPid:\t{silo.Id}"))
                {
                    using var worker = Process.GetProcessById(id);
                    worker.Kill();
                }
            }
            catch (Exception e) when (e is IOException or ArgumentException)
            {
                // The process has already exited.
            }
        }
    }

    /// <summary>Kills each original silo in turn, so the state and the driver of every stream move.</summary>
    private async Task KillAsync(SiloProcesses silos, ClusterClient cluster, Random random)
    {
        foreach (var victim in silos.Silos.ToList())
        {
            await ReadAsync(cluster, _events);
            silos.Silos.ToList().ForEach(KillWorkers);
            await ReadAsync(cluster, _events);
            await Task.Delay(random.Next(1200), Ended);
            victim.Kill();
            await silos.ReplaceDeadAsync(Ended);
        }
    }

    /// <summary>One query for each way in which a stream keeps its result.</summary>
    private string[] Queries(Random random, DateTime expired)
    {
        var names = _folder.Write("names.csv", "g,name\n0,zero\n1,one\n1,uno\n3,three\n");
        return
        [
            $"SELECT window_start, g, {Values()} FROM MINUTES WHERE {Filter()} GROUP BY window_start, g",
            $"SELECT {Key()}, {Values()} FROM EVENTS WHERE {Filter()} GROUP BY 1 HAVING count(*) % 3 > 0",
            $"SELECT {Key()}, {Values()} FROM EVENTS GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT {random.Next(1, 20)}",
            $"SELECT name, {Values()} FROM EVENTS {Any("", "LEFT")} JOIN '{names}' USING (g) GROUP BY name",
            $"SELECT {Key()}, d, t FROM EVENTS WHERE g = 1 AND {Filter()}",

            // Long keys make these states large enough to be spread across silos.
            $"SELECT {LongKey} AS key, {Values()} FROM EVENTS GROUP BY 1 HAVING count(*) % 3 > 0",
            $"SELECT {LongKey} AS key, {Values()} FROM EVENTS GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",

            // Half of the rows leave while silos are killed, and the others stay.
            $"SELECT {Key()}, {Values()} FROM EVENTS "
                + $"WHERE TIMESTAMPTZ '{expired:O}' - to_seconds(n % {ExpirySeconds}) + to_days(g % 2) > now() GROUP BY 1",
        ];

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string Key() => $"{Any("k", "n % 97", "k || g")} AS key";
        string Filter() => Any("n % 3 = 0", "d > 20", "k LIKE '%1%'");
        string Values() => $"{Any("count(*)", "sum(n)", "sum(d)", "count(k) FILTER (WHERE g > 1)")} AS a, "
            + $"{Any("min(k)", "max(t)", "count(DISTINCT k)", "bit_xor(n)", "sum(g / 4)")} AS b";
    }

    private void Grow(Random random, int count, string? line = null)
    {
        for (var file = 0; file < 3; file++)
        {
            var lines = Enumerable.Range(_events, count).Select(i => line ?? JsonSerializer.Serialize(new
            {
                k = random.Next(20) == 0 ? null : $"k{random.Next(2000)}",
                g = random.Next(5),
                n = random.NextInt64(),
                d = random.Next(10_000) / 100m,
                t = new DateTime(2024, 1, 1).AddSeconds(i),
            }));
            File.AppendAllLines(_folder.File($"in-{file}.jsonl"), lines);
            _events += count;
        }
    }
}
