using Cluster.Sql;
using static Cluster.Tests.Streams.Statements.StreamSql;

namespace Cluster.Tests.Streams.Statements;

/// <summary>SQL streams count each event once while their files and their joined tables change.</summary>
[Collection(nameof(StreamSilos))]
public sealed class EveryEventTests(StreamSilos cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private ClusterSql Sql => cluster.Client.Sql;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Event_ForARowThatItsTableGainedLater_IsJoined()
    {
        var log = _folder.Write("1.log", "a\n");
        var joined = $"FROM follow('{log}') JOIN places USING (line) GROUP BY 1";
        await Sql.RunAsync("CREATE TABLE places AS SELECT 'a' AS line, 'north' AS region");
        var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM placed AS SELECT region, count(*) {joined}"), Token);
        await Sql.RunAsync($"CREATE STREAM placed_keyed AS SELECT region, median(length(line))::INT {joined}");
        await Sql.BecomesAsync("FROM placed", "north,1");
        Assert.Empty(created.Warnings);

        await Sql.RunAsync("INSERT INTO places VALUES ('bb', 'south')");
        await File.AppendAllTextAsync(log, "bb\n", Token);
        await Sql.BecomesAsync("FROM placed", "north,1; south,1");
        await Sql.BecomesAsync("FROM placed_keyed", "north,1; south,2");
        await Sql.RunAsync("DROP STREAM placed_keyed");

        await Sql.RunAsync("CREATE OR REPLACE TABLE places AS SELECT 'c' AS line, 7 AS region");
        await File.AppendAllTextAsync(log, "c\n", Token);
        await Sql.ReportsAsync("region of places is now INTEGER, but the stream needs VARCHAR");
        await Sql.RunAsync("CREATE OR REPLACE TABLE places AS SELECT 1 AS added, 'south' AS region, 'c' AS line");
        await Eventually.GivesAsync(() => cluster.Client.Streams.Get("placed").GetStatusAsync(Token), status => status.Problem is null);
        await Sql.BecomesAsync("FROM placed", "south,1");
        await Sql.RunAsync("DROP STREAM placed");
    }

    [LongFact]
    public async Task View_OfAFollowedTableThatLostRows_FailsItsReaders()
    {
        await Sql.RunAsync("CREATE TABLE dues AS FROM range(3) t(n)");
        await Sql.RunAsync("CREATE STREAM owed AS SELECT sum(n) FROM follow_table('dues')");
        await Sql.BecomesAsync("FROM owed", "3");

        await Sql.RunAsync("DELETE FROM dues WHERE n = 2");

        await Sql.FailsSoonAsync("FROM owed", "of the table dues deletes or replaces rows");
        Assert.Equal("3", await Sql.TextAsync("FROM stale.owed"));
        await Sql.RunAsync("DROP STREAM owed");
    }

    [LongFact]
    public async Task Event_BeforeItsRow_IsJoinedOnce_AlsoAfterAStop()
    {
        var (log, output) = (_folder.Write("1.log", "a\nb\nc\nb\n"), _folder.File("out.csv"));
        await Sql.RunAsync("CREATE TABLE towns AS SELECT 'a' AS line, 'north' AS region");
        await Sql.RunAsync($"CREATE STREAM premature INTO '{output}' AS SELECT region FROM follow('{log}') JOIN towns USING (line)");
        await Sql.BecomesAsync("FROM premature", "north");

        await Sql.RunAsync("INSERT INTO towns VALUES ('b', 'south')");
        await Sql.BecomesAsync("FROM premature", "north; south; south");
        await Sql.RunAsync("ALTER STREAM premature STOP");
        await Sql.RunAsync("INSERT INTO towns VALUES ('c', 'west')");
        await Sql.RunAsync("ALTER STREAM premature START");
        await Sql.BecomesAsync("FROM premature", "north; south; south; west");
        await Sql.RunAsync("DROP STREAM premature");

        Assert.Equal("region\nnorth\nsouth\nsouth\nwest\n", await File.ReadAllTextAsync(output, Token));
    }

    [LongestFact]
    public async Task Joins_OfEachForm_EqualTheirQueries_AsTheTableGrows()
    {
        string[] queries =
        [
            "SELECT region, sum(n) FROM EVENTS JOIN (SELECT k, region FROM zones) USING (k) GROUP BY region",
            "SELECT z.*, e.* EXCLUDE (k, t) FROM zones z JOIN EVENTS e ON z.k = e.k WHERE n > 1 AND region <> 'z3'",
            "SELECT region, count(DISTINCT n) FROM EVENTS e, zones z WHERE e.k = z.k AND n < 7 GROUP BY ROLLUP (region)",
            "SELECT n FROM EVENTS SEMI JOIN zones USING (k) ORDER BY n DESC LIMIT 3",
            "WITH a(x, y, u, w) AS (SELECT *, n * 2 FROM EVENTS WHERE n <> 4), b AS (FROM a JOIN zones ON k = x) "
                + "SELECT w, o.region FROM b JOIN zones o ON o.k = b.k + 1",
            "SELECT approx_count_distinct(n), max(r) FROM EVENTS JOIN zones USING (k) JOIN unnest([1, 2]) u(r) ON true",
            "SELECT region, n FROM EVENTS JOIN zones USING (k) QUALIFY row_number() OVER (PARTITION BY region ORDER BY n) = 1",
            "SELECT window_start, region, count(*) FROM MINUTES JOIN zones USING (k) GROUP BY ALL",
            "SELECT a.region, b.region AS other, n FROM EVENTS e JOIN zones a USING (k) JOIN zones b ON b.k = e.n % 4",
            "SELECT n FROM EVENTS WHERE k IN (SELECT k FROM zones) AND n <> 6",
            "SELECT n FROM EVENTS e JOIN zones USING (k) WHERE EXISTS (FROM zones z WHERE z.k = e.n % 4 + 1)",
            "SELECT window_start, count(*) FROM MINUTES WHERE k IN (SELECT k FROM zones) GROUP BY ALL",

            // These keep rows by key.
            "SELECT n, region FROM EVENTS LEFT JOIN zones USING (k) WHERE n > 0 AND region LIKE 'z%'",
            "SELECT n FROM (SELECT n, unnest([0, k]) AS k FROM EVENTS) WHERE (k, 'z' || k) IN (SELECT k, region FROM zones)",
            "SELECT n FROM EVENTS JOIN zones a USING (k) WHERE EXISTS (FROM zones b WHERE b.k = a.k + length(a.region) - 1)",
            "SELECT n, region FROM HOPS JOIN zones ON zones.k = 1 + minute(window_start) % 2",
            "SELECT region, median(n)::INT FROM EVENTS JOIN zones USING (k) GROUP BY region",
            "SELECT region, count(*) FROM EVENTS e, unnest([0, e.k, e.k]) u(x) JOIN zones z ON z.k = u.x GROUP BY region",
            "SELECT n, e.k, u.k AS own, z.region FROM EVENTS e, unnest([0, e.n % 4]) u(k) JOIN zones z USING (k) JOIN zones o ON o.k = z.k",
            "SELECT n, b.region FROM EVENTS e, zones a, zones b WHERE a.region <> 'z1' AND e.k = a.k AND b.k = a.k + 1 AND n <> 4",
            "SELECT n, region FROM zones JOIN (SELECT n, unnest([0, k]) AS k FROM EVENTS) USING (k)",
            "SELECT n FROM (SELECT n, unnest([0, k]) AS k FROM EVENTS) SEMI JOIN zones USING (k)",
            "SELECT region, count(*) FROM EVENTS a JOIN EVENTS b USING (k) JOIN zones USING (k) GROUP BY region",
            "SELECT region FROM (SELECT DISTINCT k FROM EVENTS) e ASOF JOIN zones z ON e.k = z.k AND e.k >= length(z.region) - 2",
        ];
        var file = _folder.Write("1.csv", $"k,n,t\n{string.Concat(Enumerable.Range(0, 12).Select(n => $"{n % 4},{n},2024-01-01\n"))}");
        await Sql.RunAsync("CREATE TABLE zones AS SELECT range AS k, 'z' || range AS region FROM range(2)");
        foreach (var (i, query) in queries.Index())
        {
            var text = query.Replace("MINUTES", "tumble(EVENTS, t, INTERVAL 1 MINUTE, lateness => INTERVAL 1 SECOND)");
            text = text.Replace("HOPS", "hop(EVENTS, t, INTERVAL 1 MINUTE, INTERVAL 2 MINUTE)");
            await Sql.RunAsync($"CREATE STREAM form{i} AS {text.Replace("EVENTS", $"follow('{file}')")}");
        }

        foreach (var key in (int[])[2, 3])
        {
            await EqualAsync();
            await Sql.RunAsync($"INSERT INTO zones VALUES ({key}, 'z{key}')");
        }

        await EqualAsync();
        await Assert.AllAsync(queries.Index(), query => Sql.RunAsync($"DROP STREAM form{query.Index}"));

        async Task EqualAsync()
        {
            foreach (var (i, query) in queries.Index())
            {
                var text = query.Replace("MINUTES", "(SELECT *, t::TIMESTAMP AS window_start FROM EVENTS)");
                text = text.Replace("HOPS", "(SELECT *, t - to_minutes(unnest([0, 1])) AS window_start FROM EVENTS)");
                await Sql.BecomesAsync($"FROM form{i}", await Sql.TextAsync(text.Replace("EVENTS", $"read_csv('{file}')")));
            }
        }
    }

    [LongestFact]
    public async Task SpreadState_AfterAChangeOfItsTables_IsCorrectedWithoutAnEvent()
    {
        var file = _folder.Write("1.csv", $"k,n\n{string.Concat(Enumerable.Range(0, 200_000).Select(n => $"{n % 2},{n}\n"))}");
        var top = $"SELECT md5(n::TEXT) AS h, max(n) AS n FROM follow('{file}') JOIN kinds ON k IN (j) GROUP BY 1 ORDER BY 2 DESC LIMIT 1";
        await Sql.RunAsync("CREATE TABLE kinds AS SELECT 0 AS j");
        await Sql.RunAsync("CREATE TABLE titles AS SELECT 'old' AS title");
        await Sql.RunAsync("CREATE TABLE tops (n BIGINT, title VARCHAR, op INTEGER)");
        await Sql.RunAsync($"CREATE STREAM widest INTO TABLE tops CHANGES AS op AS SELECT n, title FROM ({top}) JOIN titles ON true");
        await SinkHasAsync("199998,old");

        await Sql.RunAsync("UPDATE titles SET title = 'new'");
        await SinkHasAsync("199998,new");
        await Sql.RunAsync("INSERT INTO kinds VALUES (1)");
        await Sql.RunAsync("ALTER STREAM widest REFRESH");
        await SinkHasAsync("199999,new");

        await Sql.RunAsync("DROP STREAM widest");

        Task SinkHasAsync(string row) => Sql.BecomesAsync("SELECT n, title FROM tops GROUP BY ALL HAVING sum(op) > 0", row);
    }

    [LongestFact]
    public async Task Rows_OfOneEvent_EachWaitForTheirOwnMatch_AlsoAfterAStop()
    {
        var (log, output) = (_folder.Write("1.log", "a b\nb c b\n"), _folder.File("out.csv"));
        await Sql.RunAsync("CREATE TABLE words AS SELECT 'a' AS word");
        await Sql.RunAsync($"CREATE STREAM spelled INTO '{output}' AS "
            + $"SELECT word FROM (SELECT unnest(split(line, ' ')) AS word FROM follow('{log}')) JOIN words USING (word)");
        await Sql.BecomesAsync("FROM spelled", "a");

        await Sql.RunAsync("INSERT INTO words VALUES ('b')");
        await Sql.BecomesAsync("FROM spelled", "a; b; b; b");
        await Sql.RunAsync("ALTER STREAM spelled STOP");
        await Sql.RunAsync("INSERT INTO words VALUES ('c')");
        await Sql.RunAsync("ALTER STREAM spelled START");
        await Sql.BecomesAsync("FROM spelled", "a; b; b; b; c");
        await Sql.RunAsync("DROP STREAM spelled");

        Assert.Equal(["word", "a", "b", "b", "b", "c"], await File.ReadAllLinesAsync(output, Token));
    }

    [LongestTheory]
    [InlineData("merging", "window_start, k")]
    [InlineData("keyed", "window_start, ROLLUP (k) HAVING k IS NOT NULL")]
    public async Task Event_WithoutAMatch_WaitsUntilItIsLate(string name, string groups)
    {
        var file = _folder.Write("1.csv", "k,t\n1,2024-01-01 00:00:10\n2,2024-01-01 00:00:10\n3,2024-01-01 00:00:10\n");
        await Sql.RunAsync($"CREATE TABLE {name}_keys AS SELECT 1 AS k");
        await Sql.RunAsync($"CREATE STREAM {name}_minutes AS SELECT k, count(*) "
            + $"FROM tumble(follow('{file}'), t, INTERVAL 1 MINUTE, lateness => INTERVAL 1 SECOND) "
            + $"JOIN {name}_keys USING (k) GROUP BY {groups}");
        await Sql.BecomesAsync($"FROM {name}_minutes", "1,1");

        await Sql.RunAsync($"INSERT INTO {name}_keys VALUES (2)");
        await Sql.BecomesAsync($"FROM {name}_minutes", "1,1; 2,1");
        await File.AppendAllTextAsync(file, "1,2024-01-01 00:05:00\n", Token);
        await Sql.BecomesAsync($"FROM {name}_minutes", "1,1; 1,1; 2,1");

        await Eventually.GivesAsync(() => cluster.Client.Streams.Get($"{name}_minutes").GetStatusAsync(Token), status => status.Late == 1);
        await Sql.RunAsync($"DROP STREAM {name}_minutes");
    }

    [LongestFact]
    public async Task Events_WithoutAMatch_BeyondTheLimit_FailTheStreamUntilTheirRowExists()
    {
        var log = _folder.Write("1.log", string.Concat(Enumerable.Repeat($"{new string('x', 1000)}\n", 70_000)));
        await Sql.RunAsync("CREATE TABLE watched AS SELECT 'a' AS line");
        await Sql.RunAsync($"CREATE STREAM watching AS SELECT 1 AS n FROM follow('{log}') JOIN watched USING (line)");
        await Sql.ReportsAsync("of its events have no match in watched");

        await Sql.RunAsync("INSERT INTO watched VALUES (repeat('x', 1000))");
        await Sql.RunAsync("ALTER STREAM watching START");

        await Sql.BecomesAsync("SELECT count(*) FROM watching", "70000");
        await Sql.RunAsync("DROP STREAM watching");
    }

    [LongestFact]
    public async Task File_ThatIsJoinedThroughAView_IsFollowedBeforeAndAfterOtherSteps()
    {
        var (left, right) = (_folder.Write("l.log", "a\n"), _folder.Write("r.log", "a\nb\n"));
        var names = _folder.Write("names.csv", "line,size\na,1\n");
        await Sql.RunAsync($"CREATE VIEW sizes AS FROM read_csv('{names}')");
        await Sql.RunAsync(
            $"CREATE STREAM sized AS FROM (SELECT line, count(*) FROM follow('{right}') GROUP BY 1) JOIN sizes USING (line)");
        await Sql.RunAsync(
            $"CREATE STREAM paired AS SELECT size FROM follow('{left}') l JOIN follow('{right}') r USING (line) JOIN sizes USING (line)");
        await Sql.BecomesAsync("FROM sized, paired", "a,1,1,1");

        File.Move(_folder.Write("next", "line,size\na,1\nb,20\n"), names, overwrite: true);
        Assert.Equal("a,1,1; b,1,20", await Sql.TextAsync("FROM sized"));
        await File.AppendAllTextAsync(left, "b\n", Token);

        await Sql.BecomesAsync("FROM paired", "1; 20");
        await Assert.AllAsync(["STREAM sized", "STREAM paired", "VIEW sizes"], one => Sql.RunAsync($"DROP {one}"));
    }

    [LongestFact]
    public async Task Table_JoinedWithRowsThatAreKept_IsFollowed()
    {
        var log = _folder.Write("1.log", "a\nbb\n");
        await Sql.RunAsync("CREATE TABLE tariffs AS SELECT 'a' AS line, 0.50 AS price, DATE '2024-01-01' AS day");
        var created = await Sql.ExecuteAsync(
            SqlQuery.FromText($"""
                CREATE STREAM priced AS SELECT line, n * price
                FROM (SELECT line, median(length(line))::INT AS n FROM follow('{log}') GROUP BY 1) JOIN tariffs USING (line)
                """),
            Token);
        Assert.DoesNotContain(created.Warnings, warning => warning.Contains("joined with", StringComparison.Ordinal));
        Assert.Equal("a,0.50", await Sql.TextAsync("FROM priced"));

        await Sql.RunAsync("INSERT INTO tariffs VALUES ('bb', 2, NULL)");
        await Sql.BecomesAsync("FROM priced", "a,0.50; bb,4.00");
        await Sql.RunAsync("ALTER STREAM priced STOP");
        await Sql.RunAsync("CREATE OR REPLACE TABLE tariffs AS SELECT 'bb' AS line, 1.25 AS price, DATE '2024-01-01' AS day");
        await Sql.RunAsync("ALTER STREAM priced START");

        await Sql.BecomesAsync("FROM priced", "bb,2.50");
        await Sql.RunAsync("DROP STREAM priced");
    }

    [LongestFact]
    public async Task Table_JoinedWithKeptRowsWithoutAnEquality_BlocksTheStreamWhileItDiffers()
    {
        var log = _folder.Write("1.log", "a\n");
        await Sql.RunAsync("CREATE TABLE labels AS SELECT 'a' AS line, 'first' AS label");
        var created = await Sql.ExecuteAsync(
            SqlQuery.FromText($"""
                CREATE STREAM labeled AS SELECT label, n
                FROM (SELECT line AS l, median(length(line))::INT * count(*) AS n FROM follow('{log}') GROUP BY 1)
                JOIN labels ON l LIKE line
                """),
            Token);
        Assert.Contains(created.Warnings, warning => warning.Contains("joined with labels", StringComparison.Ordinal));
        await Sql.BecomesAsync("FROM labeled", "first,1");

        await Sql.RunAsync("INSERT INTO labels VALUES ('b', 'second')");
        await File.AppendAllTextAsync(log, "a\nb\n", Token);
        await Sql.ReportsAsync("The rows of labels have changed");
        await Sql.RunAsync("DELETE FROM labels WHERE line = 'b'");
        await File.AppendAllTextAsync(log, "a\n", Token);

        await Eventually.GivesAsync(() => cluster.Client.Streams.Get("labeled").GetStatusAsync(Token), status => status.Problem is null);
        await Sql.BecomesAsync("FROM labeled", "first,3");
        await Sql.RunAsync("DROP STREAM labeled");
    }

    [LongFact]
    public async Task File_SavedWithAnotherFirstLine_IsReadOnlyAfterASkip()
    {
        var file = _folder.Write("a.csv", "amount\n10\n20\n30\n");
        await Sql.RunAsync($"CREATE STREAM saved AS SELECT sum(amount) FROM follow('{file}')");
        await Sql.BecomesAsync("FROM saved", "60");

        File.Move(_folder.Write("next", "amount\n1\n20\n30\n"), file, overwrite: true);
        await Sql.ReportsAsync("its lines could count twice");
        var stream = cluster.Client.Streams.Get("saved");
        var blockedAt = (await stream.GetStatusAsync(Token)).Epoch;
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Epoch > blockedAt + 1);
        Assert.Equal(3, (await stream.GetStatusAsync(Token)).Events);

        await Sql.RunAsync("ALTER STREAM saved SKIP");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), status => status.Events == 7);
        await Sql.RunAsync("DROP STREAM saved");
    }

    [LongestFact]
    public async Task Rows_OfOneFileWithTheSameKey_LeaveTheLast()
    {
        var file = _folder.Write("a.csv", $"k,n\n{string.Concat(Enumerable.Range(0, 300_000).Select(n => $"{n % 100},{n}\n"))}");

        await Sql.RunAsync($"CREATE STREAM keeping INTO TABLE last_rows KEY (k) KEEP NOTHING AS FROM follow('{file}') WHERE n >= 0");

        await Sql.BecomesAsync("SELECT count(*), min(n) FROM last_rows", "100,299900");
        await Sql.RunAsync("DROP STREAM keeping");
    }
}
