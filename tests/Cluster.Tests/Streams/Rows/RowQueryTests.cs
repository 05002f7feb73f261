using System.Text.RegularExpressions;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Sql.Planning;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares queries that keep events by key with DuckDB's batch result, while two files of orders grow.</summary>
[Collection(nameof(StreamSilos))]
public sealed partial class RowQueryTests(StreamSilos silos) : IAsyncDisposable
{
    private const string Lateness = "lateness => INTERVAL 20 SECOND";
    private const string One = $"WITH o AS (FROM watermark(follow(), ts, {Lateness})) ";
    private const string Both = $"{One}, p AS (FROM watermark(other(), ts, {Lateness})) ";
    private const string Soon = "o.user = p.user AND p.ts BETWEEN o.ts + INTERVAL 1 SECOND AND o.ts + INTERVAL 40 SECOND";

    private readonly Orders _orders = new();
    private readonly List<string> _streams = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterSql Sql => silos.Client.Sql;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_streams.Select(name => Sql.RunAsync($"DROP STREAM {name}")));
        _orders.Dispose();
    }

    [LongestFact]
    public Task Queries_OverGrowingFiles_EqualOneDuckDb() => CheckAsync(
    [
        "SELECT o.id, p.id AS next, o.tags, {o: o.weight, t: p.ts} AS pair FROM follow() o JOIN other() p ON o.id + 30 = p.id",
        "SELECT * EXCLUDE (big) FROM follow() FULL JOIN (SELECT id + 9 AS id, price AS earlier FROM other()) USING (id)",
        "SELECT name, count(p.id) AS n "
            + "FROM 'shops.csv' LEFT JOIN follow() o ON name = shop LEFT JOIN other() p ON p.id = o.items GROUP BY ALL",
        "SELECT id, price, NULL AS ts FROM follow() WHERE paid UNION ALL SELECT items, weight, ts FROM other()",
        "SELECT shop, median(price) AS price, list(id ORDER BY id) AS ids FROM follow() GROUP BY shop HAVING price > 25",
        "SELECT DISTINCT ON (user) user, id FROM follow() ORDER BY ts DESC, id",
        "SELECT id, -items AS items, lag(id) OVER (PARTITION BY shop ORDER BY id) AS prior FROM follow() "
            + "QUALIFY items > 0 ORDER BY items + 1, id LIMIT 9",
        "SELECT weight * items * 0 AS zero, median(id) AS m FROM follow() WHERE items > 0 "
            + "GROUP BY 1, to_hours(24 * (id % 2)) + to_days(1 - id % 2)",
        "SELECT count(*) AS n FROM follow() o JOIN other() p ON o.weight * o.items = p.items",
        "SELECT tag, list_transform(tags, id -> id + items) AS sums, to_json(struct_pack(id)) -> 'id' AS j "
            + "FROM follow(), unnest(tags) t(tag) WHERE id IN (SELECT 2 * id FROM other())",
        "SELECT v.n, count(*) AS same FROM (SELECT {n: ['a, \"b', NULL, 'NULL', ' ', shop]} AS v, id FROM follow()) "
            + "SEMI JOIN other() USING (id) GROUP BY v",
        "SELECT o.id, p.ts FROM follow() o ASOF LEFT JOIN other() p ON nullif(o.user[-1], '1') = nullif(p.user[-1], '1') AND o.ts >= p.ts",
        "SELECT shop, weight // 10 AS w, grouping(w, shop) AS g, median(price) AS m, count(*) FILTER (paid AND items > 0) AS n "
            + "FROM follow() GROUP BY ROLLUP (shop, w) HAVING grouping(w) = 1 OR n > 0",
        "SELECT o.paid, p.shop, grouping(p.shop) AS g, count(*) AS n, approx_count_distinct(o.user) AS users "
            + "FROM follow() o JOIN other() p ON o.id = p.id + 100 GROUP BY GROUPING SETS ((o.paid), (), (p.shop, o.paid), ())",
    ]);

    [LongestFact]
    public Task Recipes_OfTheManual_EqualOneDuckDb()
    {
        var recipes = File.ReadLines(Path.Combine(Repository.Root, "docs", "streams", "sql-recipes.md"))
            .Where(line => line.Contains(" | `", StringComparison.Ordinal)).Select(line => line.Split('`')[1]).ToList();
        Assert.Equal(27, recipes.Count);
        return CheckAsync([.. recipes.Select(query => $"{(ReadsBoth().IsMatch(query) ? Both : One)}FROM ({query})")]);
    }

    [LongestFact]
    public Task RandomQueries_WithAWatermark_EqualOneDuckDb() => CheckAsync(
    [
        .. Enumerable.Range(0, 60).Select(seed => new RandomStreamQuery(seed).Write()).Where(query => !NeedsAllRows().IsMatch(query))
            .Select(query => query.Replace($", {Lateness}", "", StringComparison.Ordinal)
            .Replace("follow()", $"watermark(follow(), ts, {Lateness})", StringComparison.Ordinal)),
    ]);

    [LongestFact]
    public Task TimeBounds_FreeAllState_AndEachFinalRowIsWrittenOnce() => CheckFinalRowsAsync(
        freesState: true,
        $"{Both}SELECT concat(o.id, ' ', p.id) AS line FROM o, p WHERE {Soon}",
        $"{Both}SELECT concat(o.id, ' ', p.id) AS line FROM o LEFT JOIN p ON {Soon}",
        $"{Both}SELECT concat(id) AS line FROM o WHERE NOT EXISTS (FROM p WHERE {Soon})",
        $"{Both}, u AS (FROM o UNION ALL FROM p) SELECT concat(window_start, ' ', median(id)) AS line "
            + "FROM tumble(u, ts, INTERVAL 30 SECOND) GROUP BY window_start",
        $"{Both}, m AS (SELECT window_start AS ts, count(*) AS n FROM tumble(o, ts, INTERVAL 10 SECOND) GROUP BY 1) "
            + "SELECT concat(window_end, ' ', max(n)) AS line FROM tumble(m, ts, INTERVAL 60 SECOND) GROUP BY window_end",
        $"{Both}SELECT concat_ws(' ', window_start, shop, grouping(shop), approx_count_distinct(id)) AS line "
            + "FROM hop(o, ts, INTERVAL 30 SECOND, INTERVAL 60 SECOND, INTERVAL 7 SECOND) GROUP BY window_start, ROLLUP (shop)",
        $"{Both}SELECT concat_ws(' ', user, window_start, window_end, count(*)) AS line "
            + "FROM session(o, ts, INTERVAL 30 SECOND, key => user) GROUP BY user, window_start, window_end");

    [LongestFact]
    public Task QueriesInTimeOrder_WriteEachFinalRowOnce() => CheckFinalRowsAsync(
        freesState: false,
        $"{Both}SELECT concat(id, ' ', lag(id) OVER w, ' ', sum(price) OVER w) AS line FROM o "
            + "WINDOW w AS (PARTITION BY shop ORDER BY ts, id)",
        $"{Both}SELECT concat(id, ' ', count(*) OVER (PARTITION BY shop ORDER BY ts RANGE INTERVAL 1 MINUTE PRECEDING)) AS line FROM o",
        $"{Both}SELECT concat(o.id, ' ', p.ts) AS line FROM o ASOF LEFT JOIN p ON o.user = p.user AND o.ts > p.ts",
        $"{Both}, d AS (SELECT DISTINCT ON (user, paid) * FROM o ORDER BY ts, id) "
            + "SELECT concat(window_start, ' ', sum(id)) AS line FROM tumble(d, ts, INTERVAL 60 SECOND) GROUP BY window_start");

    [LongestFact]
    public async Task Keep_RemovesIdleGroupsAndJoinedEvents_AndAFollowedViewPassesThatOn()
    {
        const string Asks = "follow_pushed('asks', columns = {id: 'INT'})", Bids = "follow_pushed('bids', columns = {id: 'INT'})";
        var log = _orders.Folder.File("log.csv");
        var groups = await CreateAsync($"KEEP 4 SECONDS AS SELECT id, sum(1.5) AS n FROM {Asks} GROUP BY id");
        var total = await CreateAsync($"AS SELECT count(*) AS keys, max(n) AS most FROM follow_view('{groups.Name}')");
        var joined = await CreateAsync(
            $"INTO '{log}' CHANGES AS change KEEP 2 SECONDS AS SELECT id FROM {Asks} a ANTI JOIN {Bids} b USING (id)");
        await joined.PushAsync([new { id = 7 }], "asks", Token);
        await Eventually.GivesAsync(
            async () =>
            {
                await groups.PushAsync([new { id = 1 }, new { id = 2 }], cancellationToken: Token);
                return await Sql.TextAsync($"SELECT keys, most % 1.5 FROM {total.Name}");
            },
            rows => rows == "2,0.0");

        await Sql.BecomesAsync($"FROM {total.Name}", "0,NULL");
        await Eventually.TrueAsync(() => File.Exists(log) && File.ReadAllLines(log) is [_, "7,1", "7,-1"], "the event expires");
    }

    [LongestFact]
    public Task Query_ThatDoesNotFit_IsRefusedWithTheReason() => Assert.AllAsync<(string Query, string Reason)>(
        [
            ("SELECT o.id FROM follow() o JOIN other() p ON o.id < p.id", "no equality"),
            ("FROM follow() WHERE id NOT IN (SELECT id FROM other())", "NOT EXISTS"),
            ("SELECT n FROM follow() o, LATERAL (SELECT id AS n FROM other() WHERE user = o.user ORDER BY id LIMIT 2)", "QUALIFY"),
            ("SELECT id + 1 AS id, median(price) FROM follow() GROUP BY id + 1 HAVING id + 1 > 2", "another alias"),
            ("FROM follow() WHERE EXISTS (SELECT n AS items FROM (SELECT id AS n FROM other()) WHERE n = id AND items = 1)", "items"),
            ("FROM follow() EXCEPT FROM other()", "EXCEPT"),
            ("SELECT shop, median(id) FROM follow() o GROUP BY ROLLUP (o.shop, 1, shop || '', o.shop || '')", "in two ways"),
            ("KEEP 1 DAY AS SELECT count(*) FROM follow() GROUP BY ROLLUP (shop)", "subtotals would still count"),
            ("SELECT now() - ts FROM follow() WHERE ts > now()", "now changes"),
            ("FROM follow() WHERE ts > now() OR paid", "with AND"),
            ("FROM follow() WHERE ts <> current_date", "current_date changes"),
            ("FROM follow() JOIN (FROM 'shops.csv' WHERE today() > DATE '2024-01-01' + floor::INT) ON name = shop", "today changes"),
            ("SELECT 1 FROM follow() HAVING count(*) FILTER (ts > now()) > 0", "now changes"),
            ("FROM follow() WHERE ts > now() - INTERVAL 1 MONTH", "without months"),
            ("FROM follow() WHERE ts > ago(to_hours((9 * random())::INT))", "Use hash"),
            ("FROM follow() WHERE items = hour(now())", "cannot tell when"),
            ("FROM follow() WHERE shop = current_date", "type VARCHAR"),
            ("FROM follow() o WHERE EXISTS (FROM other() p WHERE p.id = o.id AND o.ts > now())", "its own FROM"),
            ("INTO 'out.csv' AS SELECT id FROM follow() WHERE ts > now()", "CHANGES AS"),
            ("SELECT DISTINCT ON (random()) id FROM follow() ORDER BY id", "Use hash"),
            ("SELECT DISTINCT ON (shop) id FROM follow()", "Add ORDER BY"),
            ("FROM follow() ORDER BY id", "Add LIMIT"),
            ($"FROM tumble((FROM follow()), ts, INTERVAL 1 DAY, {Lateness})", "watermark(follow"),
            ("FROM follow() MATCH_RECOGNIZE (ORDER BY ts PATTERN (a b) DEFINE b AS paid)", "Process"),
            ("FROM follow_view('absent')", "No stream has a view"),
        ],
        async refused => Assert.Contains(
            refused.Reason,
            (await Assert.ThrowsAsync<SqlFailedException>(
                () => CreateAsync(refused.Query[..4] is "KEEP" or "INTO" ? refused.Query : $"AS {refused.Query}"))).Message,
            StringComparison.Ordinal));

    /// <summary>The batch form of a query. It finds sessions in another way than the planner: by the gaps around each order.</summary>
    private static string Batch(string query, int rows = Orders.Count)
    {
        const string Near = "FROM o n WHERE n.user = e.user AND epoch(n.ts - e.ts)";
        query = Watermark().Replace(query.Replace("other()", "follow()", StringComparison.Ordinal), "follow()");
        query = NamedWindow().Replace(query, "(SELECT *, time_bucket($2, ts) AS window_start, window_start + $2 AS window_end FROM $1)");
        query = query.Replace("hop(o,", "hop(follow(),", StringComparison.Ordinal);
        var sessions = $"""
            (SELECT *,
                (SELECT max(ts) FROM o e WHERE e.user = s.user AND e.ts <= s.ts AND NOT EXISTS ({Near} BETWEEN -29 AND -1)) AS window_start,
                (SELECT min(ts) FROM o e WHERE e.user = s.user AND e.ts >= s.ts AND NOT EXISTS ({Near} BETWEEN 1 AND 29))
                    + INTERVAL 30 SECOND AS window_end
            FROM o s)
            """;
        return Orders.Batch(query.Replace("session(o, ts, INTERVAL 30 SECOND, key => user)", sessions, StringComparison.Ordinal), rows);
    }

    [GeneratedRegex(@"watermark\(follow\(\), [^)]*\)")]
    private static partial Regex Watermark();

    [GeneratedRegex(@"tumble\((\w), ts, ([^)]*)\)")]
    private static partial Regex NamedWindow();

    [GeneratedRegex(@"\bp\b")]
    private static partial Regex ReadsBoth();

    [GeneratedRegex(@"max\(n\) FROM g|b\.n > a\.n")]
    private static partial Regex NeedsAllRows();

    private async Task<StreamJob> CreateAsync(string rest)
    {
        var (name, columns) =
            ($"s{Guid.NewGuid():N}", string.Join(", ", _orders.Columns.Select(column => $"'{column.Name}': '{column.Type}'")));
        foreach (var file in new[] { "follow", "other" })
            rest = rest.Replace($"{file}()", $"follow('{file}.jsonl', columns = {{{columns}}})", StringComparison.Ordinal);

        var statement = SqlQuery.FromText($"CREATE STREAM {name} {rest}");
        statement.Folder = _orders.Folder.Path;
        await Sql.ExecuteAsync(statement, Token);
        _streams.Add(name);
        return silos.Streams.Get(name);
    }

    private void Append(string rows)
    {
        var lines = _orders.Run($"SELECT to_json(o)::VARCHAR FROM ({rows}) o").ConvertAll(row => (string)row[0]);
        File.AppendAllLines(_orders.Folder.File("follow.jsonl"), lines);
        File.AppendAllLines(_orders.Folder.File("other.jsonl"), lines);
    }

    private async Task CheckAsync(string[] queries)
    {
        var streams = new Dictionary<string, StreamJob>();
        await Assert.AllAsync(queries, async query => streams[query] = await CreateAsync($"AS {query}"));
        for (var rows = 80; rows <= Orders.Count; rows += 80)
        {
            Append($"FROM orders WHERE id >= {rows - 80} AND id < {rows}");
            await Assert.AllAsync(streams, async pair =>
            {
                var events = pair.Key.Contains("other()", StringComparison.Ordinal) ? 2 * rows : rows;
                var status = await Eventually.GivesAsync(
                    () => pair.Value.GetStatusAsync(Token), status => status.Events == events || status.Problem is not null);
                Assert.True(status.Problem is null, $"{pair.Key}: {status.Problem}");
                var view = await Sql.QueryAsync(SqlQuery.FromText(Orders.AsText($"FROM {pair.Value.Name}")), Token);
                Assert.Equal(_orders.Lines(Batch(pair.Key, rows)), view.Rows.Select(Orders.Line).Order(StringComparer.Ordinal));
            });
        }
    }

    private async Task CheckFinalRowsAsync(bool freesState, params string[] queries)
    {
        var streams = new List<(StreamJob Job, string Query, string File)>();
        Append("FROM orders WHERE id < 40");
        foreach (var (query, file) in queries.Select((query, i) => (query, _orders.Folder.File($"{i}.csv"))))
        {
            // The query ignores the last order, which only moves the watermark.
            var filtered = query.Replace($"{Lateness})", $"{Lateness}) WHERE id >= 0", StringComparison.Ordinal);
            streams.Add((await CreateAsync($"INTO '{file}' KEEP NOTHING AS {filtered}"), query, file));
        }

        for (var rows = 40; rows < Orders.Count; rows += 100)
        {
            await AllAsync(status => status.Watermark > new DateTime(2024, 3, 1).AddSeconds((2 * rows) - 45));
            Append($"FROM orders WHERE id >= {rows} AND id < {rows + 100}");
        }

        Append("SELECT -1 AS id, TIMESTAMP '2025-01-01' AS ts");
        await AllAsync(status => status.Watermark?.Month == 12);
        Append("FROM orders WHERE id = 0");
        await AllAsync(status => status is { Late: > 0, Stages: [_, var state] } && (!freesState || state.Entries == 1));
        Assert.All(streams, stream => Assert.Equal(
            _orders.Lines(Batch(stream.Query)),
            File.ReadLines(stream.File).Skip(1).Select(line => line.Trim('"')).Order(StringComparer.Ordinal)));

        Task AllAsync(Func<StreamStatus, bool> isRight) =>
            Task.WhenAll(streams.Select(stream => Eventually.GivesAsync(() => stream.Job.GetStatusAsync(Token), isRight)));
    }
}
