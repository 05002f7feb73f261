using Cluster.Formats;
using Cluster.Silo.Sql.Planning;
using Cluster.Sql;
using Cluster.Tests.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Planning;

/// <summary>Compares plan results with DuckDB's. <c>CLUSTER_FAULTS=full</c> runs more queries, with new seeds each day.</summary>
[Collection(nameof(StreamSilos))]
public sealed class StreamPlannerTests(StreamSilos silos) : IDisposable
{
    private const string Closing = "tumble(follow(), ts, INTERVAL 60 SECOND, lateness => INTERVAL 20 SECOND)";
    private const string PerUser = "SELECT user, count(*) AS n FROM follow() GROUP BY user";
    private const string PerWindow = $"(SELECT window_start AS w, shop, count(*) AS n FROM {Closing} GROUP BY ALL)";

    private static readonly bool IsFull = Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full";

    private readonly Orders _orders = new();

    public void Dispose() => _orders.Dispose();

    [LongestFact]
    public Task RandomQueries_InRandomEpochs_EqualOneDuckDb() => CheckSeedsAsync(0, 20);

    [LongestFact]
    public Task ManyRandomQueries_InRandomEpochs_EqualOneDuckDb() =>
        IsFull ? CheckSeedsAsync(DateTime.UtcNow.DayOfYear * 10_000, 500) : CheckSeedsAsync(20, 100);

    [LongestFact]
    public Task Plan_HasTheKey_AndNoMoreStateThanNeeded() => Assert.AllAsync<(string Query, string? Key, int State)>(
        [
            ("SELECT count(*) FROM follow()", "", 1),
            ("SELECT shop, count(*) AS n FROM follow() GROUP BY shop ORDER BY n DESC, shop LIMIT 2", "shop", 6),
            ("SELECT count(*) FROM follow() GROUP BY shop", null, 6),
            ("SELECT shop, count(*) FROM follow() GROUP BY ROLLUP (shop)", null, 6),
            ("SELECT shop, sum(price) / sum(sum(price)) OVER () AS share FROM follow() GROUP BY shop", "shop", 6),
            ("WITH n(s, n) AS (SELECT user, count(*) FROM follow() GROUP BY 1) SELECT n, s AS who FROM n", "who", 30),
            ("WITH a AS (FROM follow()), b AS (SELECT shop, max(id) FROM a GROUP BY 1), unused AS (FROM a) FROM b", "shop", 6),
            ("WITH g AS (SELECT shop, count(*) AS n FROM follow() GROUP BY shop) FROM g WHERE n > (SELECT median(n) FROM g)", null, 6),
            ("SELECT shop, count(*) FROM follow() WHERE id = 1 GROUP BY CUBE (shop, paid)", null, 1),
            ("SELECT DISTINCT paid FROM follow()", "paid", 3),
            ("FROM follow() ORDER BY id DESC LIMIT 3 OFFSET 2", null, 5),
            ("FROM follow() QUALIFY row_number() OVER (PARTITION BY shop ORDER BY id DESC) = 1", "shop", 6),
            ("FROM (SELECT *, row_number() OVER (PARTITION BY shop ORDER BY id) AS r FROM follow()) WHERE r < 3", "shop r", 12),
            ("FROM (SELECT id, row_number() OVER (ORDER BY price DESC, id) AS r FROM follow()) WHERE r BETWEEN 2 AND 4", "r", 4),
            ("SELECT t, count(name) FROM follow() JOIN unnest(tags) u(t) ON true LEFT JOIN 'shops.csv' ON name = shop GROUP BY t", "t", 2),
            ("SELECT count(DISTINCT {a: paid, b: id % 2}) FROM follow()", "", 6),
            ("SELECT name FROM 'shops.csv' WHERE floor * 20 < (SELECT count(*) FROM follow())", null, 1),
            ("SELECT region, count(*) FROM follow() JOIN shops.csv ON shops.name = shop GROUP BY ALL", "region", 3),
            ("SELECT count(*) FROM follow() o WHERE EXISTS (FROM read_csv('shops.csv') WHERE 'u' || floor = user)", "", 1),
            ("SELECT count(*) FROM follow() JOIN (SELECT name AS shop FROM 'shops.csv' ORDER BY floor LIMIT 2) USING (shop)", "", 1),
            ($"SELECT window_end, count(*) FROM {Closing} GROUP BY ALL", "window_end", 9),
            ("SELECT grouping(s, paid) AS g, shop AS s, count(*) FROM follow() GROUP BY CUBE (s, paid) HAVING grouping(paid) = 1 OR paid "
                + "ORDER BY grouping(shop) DESC, 3, 2, 1 LIMIT 9", null, 18),
            ("SELECT approx_count_distinct(id), approx_count_distinct(user) FILTER (paid), approx_count_distinct(items) FROM follow()",
                "", 1),
            ("SELECT shop, approx_count_distinct({p: price, t: tags}) AS n FROM follow() GROUP BY ROLLUP (shop) HAVING n > 25", null, 6),
            ("SELECT shop FROM follow() GROUP BY shop ORDER BY approx_count_distinct(weight), shop LIMIT 3", "shop", 6),
            ("SELECT window_start, window_end, approx_count_distinct(ts) FROM tumble(follow(), ts, INTERVAL 60 SECOND, "
                + "INTERVAL 25 SECOND, lateness => INTERVAL 20 SECOND) GROUP BY ALL", "window_start window_end", 9),
            ("SELECT window_end, count(*) FROM hop(follow(), ts, INTERVAL 60 SECOND, INTERVAL 150 SECOND, INTERVAL '-70' SECOND) "
                + "GROUP BY ALL", "window_end", 11),
        ],
        async expected =>
        {
            var (plan, steps) = await CheckAsync(expected.Query);
            Assert.Equal((expected.Key, expected.State), (plan.Key is null ? null : string.Join(' ', plan.Key), (int)steps.StateRows));
        });

    [LongestFact]
    public Task Plan_SpreadsItsState_OnlyWhereKeysAreIndependent() => Assert.AllAsync<(string Query, bool Spreads)>(
        [
            ("SELECT DISTINCT user, weight FROM follow()", true),
            ("SELECT DISTINCT count(*) FROM follow() GROUP BY user", true),
            ("SELECT user FROM follow() GROUP BY user ORDER BY sum(price) DESC, user LIMIT 3 OFFSET 2", true),
            ($"SELECT user AS who FROM ({PerUser}) WHERE n > 5 ORDER BY -n, who LIMIT 4", true),
            ($"SELECT user, -n AS n FROM ({PerUser}) ORDER BY n + 1, user LIMIT 4", true),
            ($"WITH top AS ({PerUser} ORDER BY n, user LIMIT 5) SELECT sum(a.n) FROM top a, top b, 'shops.csv'", true),
            ($"SELECT w, max(n) FROM {PerWindow} GROUP BY w", true),
            ($"SELECT max(n) FROM ({PerUser})", false),
            ($"{PerUser} QUALIFY rank() OVER (ORDER BY n) < 3", false),
            ($"FROM (SELECT DISTINCT n FROM ({PerUser}))", false),
        ],
        async expected => Assert.Equal(expected.Spreads, (await CheckAsync(expected.Query)).Plan.Spread!.Keys.Count > 0));

    [LongestFact]
    public Task Query_ThatCannotBeKeptUp_IsRefusedWithTheReason() => Assert.AllAsync<(string Query, string Reason)>(
        [
            ("SELECT 1", "no source"),
            ("SELECT FROM WHERE", "syntax error"),
            ("FROM follow(); SELECT 1", "single SELECT"),
            ("SELECT missing FROM follow()", "\"missing\" not found"),
            ("FROM follow(), 'missing.csv'", "missing.csv"),
            ("FROM follow(), checkpoint()", "only reads"),
            ("FROM follow() WHERE id = $id", "parameter"),
            ("FROM follow() a JOIN follow() b USING (id)", "more than one source"),
            ("WITH s AS (FROM follow()) SELECT a.id FROM s a, s b", "more than once"),
            ("WITH s AS (FROM follow()) SELECT count(*) FROM s WHERE id > (SELECT avg(id) FROM s)", "more than once"),
            ("FROM follow() WHERE ts > now()", "now changes"),
            ("SELECT current_date AS current_date FROM follow()", "current_date changes"),
            ("FROM follow() WHERE random() < 0.5", "Use hash"),
            ("FROM follow() USING SAMPLE 5", "sample"),
            ("FROM 'shops.csv' LEFT JOIN follow() ON name = shop", "right of LEFT JOIN"),
            ("SELECT count(*) FROM follow() FULL JOIN 'shops.csv' ON name = shop", "left of FULL JOIN"),
            ("FROM 'shops.csv' WHERE name IN (SELECT shop FROM follow())", "subquery outside FROM"),
            ("SELECT (SELECT count(*) FROM follow() WHERE shop = name) FROM 'shops.csv'", "query around it"),
            ("SELECT (SELECT sum(o.id)) FROM follow() o", "query around it"),
            ("SELECT count(*) IN (SELECT 240) FROM follow()", "subquery beside aggregates"),
            ("SELECT (SELECT floor FROM 'shops.csv' WHERE name = shop LIMIT 1) FROM follow()", "other rows in each epoch"),
            ("SELECT id FROM follow() UNION ALL SELECT 1", "side of UNION"),
            ("SELECT first(id) FROM follow()", "arg_min"),
            ("SELECT median(id) FROM follow() GROUP BY shop", "keep every row"),
            ("SELECT avg(ts) FROM follow()", "Average only numbers"),
            ("SELECT session_user AS session_user, count(*) FROM follow()", "session_user"),
            ("SELECT shop AS user, count(*) FROM (SELECT shop FROM follow()) WHERE user = 'a' GROUP BY 1", "not clearly a column"),
            ("FROM follow() LIMIT 3", "Add ORDER BY"),
            ("FROM follow() ORDER BY id", "Add LIMIT"),
            ("SELECT lag(id) OVER (PARTITION BY shop ORDER BY id) FROM follow()", "every row"),
            ("FROM follow() QUALIFY rank() OVER (PARTITION BY shop ORDER BY id) < 3 OR paid", "every row"),
            ("SELECT id, id FROM follow()", "two columns called id"),
            ("FROM follow(), \"cluster parts\"", "reserved"),
            ("SELECT count(DISTINCT (paid, id)) FROM follow()", "{a: a, b: b}"),
            ("SELECT id, count(*) OVER () FROM follow()", "every row"),
            ("FROM follow() QUALIFY rank() OVER (ORDER BY id) NOT BETWEEN 1 AND 3", "every row"),
            ("FROM follow() CROSS JOIN unnest(tags) JOIN 'shops.csv' ON name = shop", "ON true"),
            ("SELECT count(*) FROM follow() GROUP BY TUMBLE(ts, INTERVAL 1 DAY)", "outside FROM"),
            ("FROM tumble(follow(), 'ts', INTERVAL 1 DAY)", "is a constant"),
            ($"FROM {Closing} QUALIFY rank() OVER (ORDER BY id) = 1", "rank across windows"),
            ("FROM tumble((FROM follow() WHERE id = 1), ts, INTERVAL 1 HOUR)", "first argument"),
            ("FROM cumulate(follow(), ts, INTERVAL 1 HOUR, INTERVAL 1 DAY)", "no window function cumulate"),
            ("SELECT max(price, 3) FROM follow()", "returns a list. Keep the first rows with QUALIFY"),
            ("SELECT arg_max(id, price, 3) FROM follow()", "returns a list. Keep the first rows with QUALIFY"),
            ("SELECT sum(price ORDER BY id) FROM follow()", "without ORDER BY"),
            ("FROM follow() MATCH_RECOGNIZE (PARTITION BY shop ORDER BY ts PATTERN (a b) DEFINE b AS paid)", "KeyBy(...).Process"),
            ("FROM tumble(orders, ts, INTERVAL 1 DAY)", "first argument"),
            ("FROM tumble(follow(), ts, INTERVAL 1 DAY, latenes => INTERVAL 1 DAY)", "these arguments"),
            ("FROM tumble(follow(), id, INTERVAL 1 DAY)", "type BIGINT"),
            ("FROM tumble(follow(), ts, INTERVAL 1 MONTH)", "without months"),
            ("FROM tumble(follow(), ts, 60)", "positive interval"),
            ("FROM tumble(follow(), ts, INTERVAL 1 DAY, INTERVAL 1 MONTH)", "offset must be an interval"),
            ("FROM tumble(follow(), ts, INTERVAL 1 DAY, offset => INTERVAL 6 HOUR)", "after its size, without a name"),
            ("FROM hop(follow(), ts, INTERVAL 1 DAY, INTERVAL 1 HOUR)", "times its step"),
            ($"SELECT list_sort(list(id)[:2]) FROM {Closing} GROUP BY window_end", "order in which rows arrive"),
            ($"FROM {Closing}", "remove lateness"),
            ($"SELECT count(*) FROM {Closing} GROUP BY shop", "aggregates across windows"),
            ($"SELECT count(*) FROM {Closing} GROUP BY ROLLUP (window_start)", "do not support ROLLUP"),
            ($"SELECT count(*) FROM {Closing} GROUP BY window_start, ROLLUP (shop)", "do not support ROLLUP"),
            ($"SELECT sum(n) FROM (SELECT * REPLACE (w::DATE AS w) FROM {PerWindow}) GROUP BY w", "aggregates across windows"),
            ($"FROM {PerWindow} ORDER BY n LIMIT 3", "LIMIT across windows"),
            ($"SELECT DISTINCT shop FROM {PerWindow}", "DISTINCT across windows"),
            ($"SELECT lag(n) OVER (PARTITION BY shop ORDER BY w) FROM {PerWindow}", "lag across windows"),
            ($"FROM 'shops.csv' LEFT JOIN {PerWindow} ON name = shop", "emitted once"),
        ],
        async refused => Assert.Contains(
            refused.Reason, (await Assert.ThrowsAsync<TableException>(() => PlanAsync(refused.Query))).Message, StringComparison.Ordinal));

    [LongestFact]
    public Task PartialRows_OfClosingWindows_CountEveryInputRow() => Assert.AllAsync(
        [
            $"SELECT count(DISTINCT shop) FROM {Closing} GROUP BY window_start",
            $"SELECT median(id), list(id ORDER BY id DESC), list(shop ORDER BY id), stddev(id) FROM {Closing} GROUP BY window_end",
            $"SELECT lag(id) OVER (PARTITION BY window_start ORDER BY id) FROM {Closing}",
            $"FROM {Closing} QUALIFY rank() OVER (PARTITION BY window_start ORDER BY items) = 1",
        ],
        async query =>
        {
            Assert.Equal(Orders.Count, (await CheckAsync(query)).Steps.WindowRowCount);
            Assert.Equal(
                ["2024-03-01 00:08:00"],
                _orders.Lines($"SELECT make_timestamp(max(\"{ContinuousPlan.WindowEnd}\")) FROM \"{ContinuousPlan.PartsTable}\""));
        });

    [LongFact]
    public async Task Windows_OverText_MindTheOffset_AndKeepRowsWithoutATime()
    {
        var plan = await PlanAsync("SELECT window_start FROM hop(follow(), shop, '1 hour', '2 hours')");
        _orders.Run($"CREATE TABLE \"{ContinuousPlan.SourceTable}\" AS FROM (VALUES ('1969-12-31T12:00:00+02:00'), (NULL)) AS t(shop)");

        Assert.Equal(["1969-12-31 09:00:00", "1969-12-31 10:00:00", "NULL"], _orders.Lines(plan.Partial));
    }

    [LongFact]
    public async Task Sketches_OfManyValues_StaySmall_AndGiveDuckDbsEstimate()
    {
        const string Query = "SELECT items, approx_count_distinct(id), approx_count_distinct(user) FROM follow() GROUP BY items";
        const string Source = $"\"{ContinuousPlan.SourceTable}\"", Parts = $"\"{ContinuousPlan.PartsTable}\"";
        var plan = await PlanAsync(Query);
        _orders.Run($"""
            CREATE TABLE {Source} AS SELECT range AS id, 'u' || range AS user, ln(range)::INTEGER AS items FROM range(1, 200000);
            CREATE TABLE {Parts} AS {plan.Partial};
            CREATE OR REPLACE TABLE {Parts} AS {plan.Combine}
            """);

        Assert.Equal(_orders.Lines(Query.Replace("follow()", Source, StringComparison.Ordinal)), _orders.Lines(plan.Final!));
        Assert.Equal(64, _orders.Number($"SELECT max(len(#2)) FROM {Parts}"));

        // A DuckDB with another hash would count the values in stored sketches again.
        Assert.Equal(
            ["4717996019076358352 | 15346552684769186138 | 7780884846082999442"],
            _orders.Lines("SELECT hash(1), hash('u1'), hash('a longer string')"));
    }

    [LongFact]
    public async Task JoinedFile_BeyondTheLimit_IsRefused_UnlessASubqueryReducesIt()
    {
        _orders.Run($"COPY (SELECT range AS n, n || repeat('x', 9000) FROM range(2000)) TO '{_orders.Folder.File("big.parquet")}'");

        var refusal = await Assert.ThrowsAsync<TableException>(() => PlanAsync("FROM follow() JOIN 'big.parquet' ON n = id"));

        Assert.Contains("more than 16 MiB", refusal.Message, StringComparison.Ordinal);
        await CheckAsync("FROM follow() JOIN (SELECT n FROM 'big.parquet') ON n = id");
    }

    private Task CheckSeedsAsync(int first, int count) => Assert.AllAsync(
        Enumerable.Range(first, count).Select(seed => (Seed: seed, Query: new RandomStreamQuery(seed).Write())),
        async random =>
        {
            if (await Record.ExceptionAsync(() => CheckAsync(random.Query, random.Seed)) is { } failure)
                Assert.Fail($"{random.Query}\n{failure.Message}");
        });

    private async Task<(ContinuousPlan Plan, SteppedPlan Steps)> CheckAsync(string query, int seed = 1)
    {
        var plan = ContinuousPlan.Read((await PlanAsync(query)).ToBytes());
        var steps = new SteppedPlan(_orders, plan, seed);
        steps.Check(query);
        return (plan, steps);
    }

    private Task<ContinuousPlan> PlanAsync(string query) => silos.Silos[0].Services.GetRequiredService<StreamPlanner>().PlanAsync(
        new SqlQuestion(query, [], _orders.Folder.Path, 0),
        ["follow"],
        _ => Task.FromResult(_orders.Columns),
        TestContext.Current.CancellationToken);
}
