using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Sql;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Tests.Streams.Statements.StreamSql;

namespace Cluster.Tests.Streams.Statements;

/// <summary>Queries that expect events without a match, such as those with LEFT JOIN or IN, while their tables change.</summary>
[Collection(nameof(StreamSilos))]
public sealed class LaterRowTests(StreamSilos cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private ClusterSql Sql => cluster.Client.Sql;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public Task Groups_OfALeftJoin_FollowTheTable() =>
        FollowAsync("area", ["SELECT region, count(*), sum(n) FROM EVENTS LEFT JOIN ZONES USING (k) GROUP BY region"], keepsEvents: false);

    [LongFact]
    public Task Groups_OfAnInnerJoin_FollowTheTable() =>
        FollowAsync("tract", ["SELECT region, sum(n) FROM EVENTS JOIN ZONES USING (k) GROUP BY region"], keepsEvents: false);

    [LongestFact]
    public Task Groups_OfEachInnerJoin_FollowTheTable_AndKeepNoEvents() => FollowAsync(
        "ward",
        [
            "SELECT region, avg(n) FROM ZONES JOIN EVENTS USING (k) WHERE region <> 'z0' AND n > 1 GROUP BY region",
            "SELECT b.region, count(*) FROM EVENTS e, ZONES a, ZONES b WHERE e.k = a.k AND b.k = a.k + 1 AND a.region <> 'x' GROUP BY 1",
            "SELECT b.region, max(n) FROM ZONES a JOIN ZONES b ON b.k = a.k + 1 JOIN EVENTS e ON e.k = a.k GROUP BY 1",
            "SELECT region, count(*) FROM EVENTS JOIN (SELECT *, [k] AS unused FROM ZONES) USING (k) GROUP BY region",
            "SELECT window_start, region, count(*) FROM MINUTES JOIN ZONES USING (k) GROUP BY ALL",
        ],
        keepsEvents: false);

    [LongestFact]
    public Task Groups_OfEachForm_FollowTheTable_AndKeepNoEvents() => FollowAsync(
        "plot",
        [
            "SELECT count(*), count(n), avg(n), min(t), sum(n / 4), sum(n::DECIMAL(9, 2)) FROM EVENTS WHERE k IN (SELECT k FROM ZONES)",
            "SELECT k, max(n) FILTER (n < 9) FROM EVENTS e WHERE NOT EXISTS (FROM ZONES z WHERE z.k = e.k) GROUP BY k HAVING count(*) > 1",
            "WITH a AS (SELECT *, t::DATE AS d, n * 2 AS w FROM ZONES RIGHT JOIN EVENTS USING (k)) "
                + "SELECT d, region, sum(w) FROM a GROUP BY ALL",
            "SELECT a.region, b.region AS other, sum(n) FROM EVENTS e LEFT JOIN ZONES a USING (k) "
                + "LEFT JOIN ZONES b ON b.k = n % 3 GROUP BY ALL",
            "SELECT window_start, count(*) FROM MINUTES ANTI JOIN ZONES USING (k) GROUP BY ALL",
            "SELECT coalesce(b.region, a.region) AS r, count(*) FROM EVENTS LEFT JOIN ZONES a USING (k) "
                + "LEFT JOIN ZONES b ON b.k = a.k + 1 WHERE b.region IS DISTINCT FROM 'z' || n % 4 GROUP BY 1",
        ],
        keepsEvents: false);

    [LongestFact]
    public Task Results_ThatNeedEachEvent_FollowTheTable_AndSaySo() => FollowAsync(
        "belt",
        [
            "SELECT region, sum(n * length(region)), count(DISTINCT n) FROM EVENTS LEFT JOIN ZONES USING (k) GROUP BY region",
            "SELECT n, region FROM EVENTS LEFT JOIN ZONES USING (k) ORDER BY n DESC, region LIMIT 3",
            "SELECT region, count(*) FROM EVENTS LEFT JOIN ZONES USING (k) GROUP BY ROLLUP (region)",
            "SELECT sum(n * length(region)) FROM EVENTS JOIN ZONES USING (k)",
            "SELECT DISTINCT region FROM EVENTS JOIN ZONES USING (k)",
        ],
        keepsEvents: true);

    [LongestTheory]
    [InlineData("sieve", "SELECT line FROM EVENTS")]
    [InlineData("grate", "SELECT unnest(split(line, ' ')) AS line FROM EVENTS")]
    public async Task Filter_WaitsForRows_UntilThatIsTurnedOff(string name, string rows)
    {
        var log = _folder.Write("1.log", "a\nb\nc\n");
        var query = $"FROM ({rows.Replace("EVENTS", $"follow('{log}')")}) WHERE line IN (FROM {name}_keys)";
        await Sql.RunAsync($"CREATE TABLE {name}_keys AS SELECT 'a' AS line");
        await Sql.RunAsync($"CREATE STREAM {name} AS {query}");
        await Sql.RunAsync($"CREATE STREAM {name}_now WITH (wait_for_rows = false) AS {query}");
        await Sql.BecomesAsync($"FROM {name}, {name}_now", "a,a");

        await Sql.RunAsync($"INSERT INTO {name}_keys VALUES ('b')");
        await Sql.BecomesAsync($"FROM {name}", "a; b");
        await Sql.RunAsync($"ALTER STREAM {name} SET (wait_for_rows = false)");
        await Sql.RunAsync($"ALTER STREAM {name} STOP");
        await Sql.RunAsync($"INSERT INTO {name}_keys VALUES ('c'), ('d')");
        await Sql.RunAsync($"ALTER STREAM {name} START");
        await File.AppendAllTextAsync(log, "d\n", Token);

        await Sql.BecomesAsync($"FROM {name}", "a; b; d");
        await Sql.BecomesAsync($"FROM {name}_now", "a; d");
        await Assert.AllAsync([name, $"{name}_now"], one => Sql.RunAsync($"DROP STREAM {one}"));
    }

    [LongestTheory]
    [InlineData("cap", "SELECT line FROM EVENTS WHERE line <= (SELECT max(k) FROM KEYS)")]
    [InlineData("ban", "SELECT count(*) FROM EVENTS WHERE line NOT IN (SELECT k FROM KEYS WHERE k > 'a')")]
    [InlineData("own", "SELECT line FROM EVENTS WHERE (SELECT count(*) FROM KEYS WHERE k = line) > 0")]
    [InlineData("either", "SELECT line FROM EVENTS WHERE line IN (FROM KEYS) OR line = 'z'")]
    [InlineData("shout", "SELECT line FROM EVENTS LEFT JOIN KEYS ON k = line WHERE upper(k) <> 'Z'")]
    [InlineData("wrap", "SELECT line FROM (SELECT line, k || '!' AS m FROM EVENTS LEFT JOIN KEYS ON k = line) WHERE m <> 'z'")]
    [InlineData("span", "SELECT count(*) FROM EVENTS JOIN KEYS ON line >= k")]
    [InlineData("pair", "SELECT line FROM EVENTS a JOIN EVENTS b USING (line) WHERE line <= (SELECT max(k) FROM KEYS)")]
    [InlineData("rank", "SELECT median(length(line)) FROM EVENTS WHERE line <= (SELECT max(k) FROM KEYS)")]
    public async Task Query_ThatCanNeitherFollowNorWait_FailsItsReaders_WhenItsTableChanges(string name, string query)
    {
        var log = _folder.Write("1.log", "a\nb\n");
        query = query.Replace("EVENTS", $"follow('{log}')").Replace("KEYS", $"{name}_keys");
        await Sql.RunAsync($"CREATE TABLE {name}_keys AS SELECT 'a' AS k");
        var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM {name}_rows AS {query}"), Token);
        Assert.Contains(created.Warnings, warning => warning.Contains($"neither follow {name}_keys", StringComparison.Ordinal));
        var before = await Sql.TextAsync($"FROM {name}_rows");

        await Sql.RunAsync($"INSERT INTO {name}_keys VALUES ('b')");

        await Sql.FailsSoonAsync($"FROM {name}_rows", $"The rows of {name}_keys have changed");
        await Sql.RunAsync($"ALTER STREAM {name}_rows SET (wait_for_rows = false)");
        await Eventually.GivesAsync(() => Record.ExceptionAsync(() => Sql.TextAsync($"FROM {name}_rows")).AsTask(), error => error is null);
        Assert.Equal(before, await Sql.TextAsync($"FROM {name}_rows"));
        await Sql.RunAsync($"DROP STREAM {name}_rows");
    }

    [LongestFact]
    public async Task FinalRows_WhoseEventsNoLaterRowAdmits_UseTheTableOfTheirTime()
    {
        (string Query, string Rows)[] streams =
        [
            ("SELECT line, k FROM EVENTS LEFT JOIN stamps ON k = line WHERE line <> 'z'", "a,a; b,NULL; c,c"),
            ("SELECT line, (SELECT k FROM stamps WHERE k = line) FROM EVENTS", "a,a; b,NULL; c,c"),
            ("FROM (SELECT line, k FROM EVENTS LEFT JOIN stamps ON k = line) WHERE line <> 'z'", "a,a; b,NULL; c,c"),
            ("SELECT line FROM EVENTS LEFT JOIN stamps ON k = line WHERE k IS NULL", "b"),
            ("SELECT line FROM EVENTS a JOIN EVENTS b USING (line) LEFT JOIN stamps ON k = line WHERE k IS NULL", "b"),
            ("SELECT line FROM EVENTS WHERE NOT EXISTS (FROM stamps WHERE k = line)", "b"),
        ];
        var log = _folder.Write("1.log", "a\nb\n");
        await Sql.RunAsync("CREATE TABLE stamps AS SELECT 'a' AS k");
        foreach (var (i, stream) in streams.Index())
        {
            var statement = $"CREATE STREAM stamped{i} AS {stream.Query.Replace("EVENTS", $"follow('{log}')")}";
            var created = await Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
            Assert.DoesNotContain(created.Warnings, warning => warning.Contains("neither follow", StringComparison.Ordinal));
            Assert.NotEmpty(await Sql.TextAsync($"FROM stamped{i}"));
        }

        await Sql.RunAsync("INSERT INTO stamps VALUES ('b'), ('c')");
        await File.AppendAllTextAsync(log, "c\n", Token);

        await Assert.AllAsync(streams.Index(), stream => Sql.BecomesAsync($"FROM stamped{stream.Index}", stream.Item.Rows));
        await Assert.AllAsync(streams.Index(), stream => Sql.RunAsync($"DROP STREAM stamped{stream.Index}"));
    }

    [LongestTheory]
    [InlineData("elder", "count(*)")]
    [InlineData("senior", "median(1)::INT * count(*)")]
    public async Task StoredPlan_ThatCannotWait_BlocksWhenItsTableChanges(string name, string count)
    {
        var log = _folder.Write("1.log", "a\n");
        await Sql.RunAsync($"CREATE TABLE {name}_keys AS SELECT 'a' AS line");
        await Sql.ExecuteAsync(
            SqlQuery.FromText($"CREATE STREAM {name} WITH (wait_for_rows = false) AS "
                + $"SELECT {count} FROM follow('{log}') LEFT JOIN {name}_keys USING (line)"),
            Token);

        // That is the plan of 0.5.0, but for the option and the tables' origins.
        var plan = (await cluster.Silos[0].Services.GetRequiredService<StreamCatalog>().FindAsync(name, Token))!;
        var pipeline = name == "senior" ? plan.Pipeline.Replace("Origins", "Unknown") : plan.Pipeline;
        var stored = plan with { Pipeline = pipeline, IgnoresLaterRows = false, Revision = Guid.NewGuid() };
        var grain = cluster.Silos[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IStreamGrain>(name);
        Assert.True(await grain.ReviseAsync(plan.Revision, stored, Token));
        await Sql.RunAsync($"ALTER STREAM {name} STOP");
        await Sql.RunAsync($"ALTER STREAM {name} START");
        await File.AppendAllTextAsync(log, "a\n", Token);
        await Sql.BecomesAsync($"FROM {name}", "2");

        await Sql.RunAsync($"INSERT INTO {name}_keys VALUES ('b')");
        await File.AppendAllTextAsync(log, "b\n", Token);
        await Sql.ReportsAsync($"The rows of {name}_keys have changed");
        Assert.Equal("2", await Sql.TextAsync($"FROM stale.{name}"));
        await Sql.RunAsync($"ALTER STREAM {name} SET (wait_for_rows = false)");

        await Sql.BecomesAsync($"FROM {name}", "3");
        await Sql.RunAsync($"DROP STREAM {name}");
    }

    /// <summary>Compares the streams of some queries with the queries themselves, after each change of the events or the table.</summary>
    private async Task FollowAsync(string name, string[] queries, bool keepsEvents)
    {
        var file = _folder.Write("1.csv", $"k,n,t\n{Events(0)}");
        await Sql.RunAsync($"CREATE TABLE {name} AS SELECT range AS k, 'z' || range AS region FROM range(2)");
        foreach (var (i, query) in queries.Index())
        {
            var text = Fill(query, "tumble(EVENTS, t, INTERVAL 1 MINUTE)", $"follow('{file}')");
            var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM {name}{i} AS {text}"), Token);
            Assert.Equal(keepsEvents ? 1 : 0, created.Warnings.Count);
            Assert.All(created.Warnings, warning => Assert.Contains("wait_for_rows = false", warning, StringComparison.Ordinal));
        }

        await EqualAsync();
        await Sql.RunAsync($"INSERT INTO {name} VALUES (2, 'z2'), (2, 'twice')");
        await EqualAsync();
        await File.AppendAllTextAsync(file, Events(6), Token);
        await Sql.RunAsync($"UPDATE {name} SET region = 'z2' WHERE k = 1");
        await Sql.RunAsync($"DELETE FROM {name} WHERE k = 0");
        await Sql.RunAsync($"ALTER STREAM {name}0 REFRESH");
        await EqualAsync();
        Assert.Equal(24, (await cluster.Client.Streams.Get($"{name}0").GetStatusAsync(Token)).Events);
        await Assert.AllAsync(queries.Index(), query => Sql.RunAsync($"DROP STREAM {name}{query.Index}"));

        static string Events(int first) => string.Concat(
            Enumerable.Range(first, 12).Select(n => $"{n % 4},{(n == 7 ? null : n)},2024-01-0{1 + (n % 3)} 00:00:{10 + n}\n"));

        string Fill(string query, string minutes, string events) =>
            query.Replace("MINUTES", minutes).Replace("EVENTS", events).Replace("ZONES", name);

        async Task EqualAsync()
        {
            foreach (var (i, query) in queries.Index())
            {
                var text = Fill(query, "(SELECT *, date_trunc('minute', t) AS window_start FROM EVENTS)", $"read_csv('{file}')");
                await Sql.BecomesAsync($"FROM {name}{i}", await Sql.TextAsync(text));
            }
        }
    }
}
