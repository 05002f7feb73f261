using System.Text;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Cluster.Tests.Sql;
using static Cluster.Tests.Streams.Statements.StreamSql;

namespace Cluster.Tests.Streams.Statements;

[Collection(nameof(StreamSilos))]
public sealed class StreamStatementTests(StreamSilos cluster)
{
    private const string Numbers = "FROM follow_pushed(columns = {n: 'INT'})";
    private const string Days = "tumble(follow_pushed(columns = {n: 'INT', d: 'DATE'}), d, '1 day', lateness => '1 day')";

    private ClusterSql Sql => cluster.Client.Sql;

    [Theory]
    [InlineData("CREATE OR REPLACE STREAM s AS SELECT 1", "DROP STREAM first")]
    [InlineData("CREATE STREAM s AS SELECT 'follow(1)'", "follows no source")]
    [InlineData("CREATE STREAM \"a/b\" AS SELECT 1", "cannot name a stream")]
    [InlineData("CREATE STREAM s MIRROR follow('a.csv')", "follow_postgres")]
    [InlineData("CREATE STREAM s AS FROM follow('a.parquet')", "follow_table")]
    [InlineData("CREATE STREAM s AS FROM follow('a.jsonl.gz', header = false)", "no option header")]
    [InlineData("CREATE STREAM s AS FROM follow_table(t, format = 'csv')", "no option format")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv', columns = {a: 'INT', A: 'INT'})", "given twice")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv'", "Expected )")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv') WHERE n > $n", "cannot have parameters")]
    [InlineData("CREATE STREAM s INTO POSTGRES('Password=x', 't') AS SELECT 1", "ConnectionStrings:NAME")]
    [InlineData("CREATE STREAM s INTO TABLE t KEY (a) CHANGES AS c AS SELECT 1", "KEY names")]
    [InlineData("CREATE STREAM s KEEP 1 YEAR AS SELECT 1", "HOURS or DAYS")]
    [InlineData("CREATE STREAM s AS FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' DAY))", "Write tumble(")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv') JOIN rates FOR SYSTEM_TIME AS OF ts ON true", "ASOF JOIN")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv') EMIT CHANGES;", "Remove EMIT")]
    [InlineData("CREATE STREAM s AS FROM follow('a.csv') INTO 'b.csv'", "before the query")]
    [InlineData("ALTER STREAM s RESUME", "START, STOP, SKIP, REFRESH, ADD, REMOVE or SET")]
    public void Statement_Malformed_SaysWhatIsRight(string text, string remedy) => Assert.Contains(
        remedy, Assert.Throws<SqlFailedException>(() => StreamParser.Parse(Question(text))).Message, StringComparison.Ordinal);

    [LongestFact]
    public async Task Stream_OverJsonFiles_StopsResumesSkipsAndIsDropped()
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("a.jsonl", "{\"page\":\"a\",\"ms\":1}\n\n{\"page\":\"b\",\"ms\":2}\n{\"page\":\"a\",");
        var created = await Sql.ExecuteAsync(
            $"CREATE STREAM Life AS SELECT page, sum(ms) AS ms FROM follow({folder.File("*.jsonl")}) GROUP BY page;", Token);
        await Sql.BecomesAsync("FROM stale.life", "a,1; b,2");
        await Sql.RunAsync("ALTER STREAM life STOP");
        await File.AppendAllTextAsync(file, "\"ms\":4}\n{\"page\":\"b\",\"ms\":0.5}\n{\"Page\":\"c\",\"ms\":8,\"new\":1}\n", Token);
        await Sql.ReportsAsync("Life,stopped,2,0,0,");
        await Sql.RefusesAsync("CREATE TABLE lives AS FROM life", "The stream is stopped, so start it again");

        await Sql.RunAsync("ALTER STREAM life START");
        await Sql.ReportsAsync("a.jsonl, line 5");
        Assert.Contains("line 5", Assert.Single((await Sql.QueryAsync($"FROM stale.life", Token)).Warnings), StringComparison.Ordinal);
        Assert.Contains("ms is BIGINT, and cannot hold 0.5", await Sql.RunAsync("ALTER STREAM life SKIP"), StringComparison.Ordinal);
        await Sql.BecomesAsync("FROM life", "a,5; b,2; c,8");
        await Sql.RunAsync("DROP STREAM life");

        Assert.Equal("Created the stream Life. It reads the columns page VARCHAR, ms BIGINT.", created.Message);
        Assert.Equal("There is no stream life.", await Sql.RunAsync("DROP STREAM IF EXISTS life"));
        await Sql.RefusesAsync("DROP STREAM life", "SHOW STREAMS");
        await Assert.ThrowsAsync<SqlFailedException>(() => Sql.TextAsync("FROM life"));
    }

    [LongestFact]
    public async Task Refresh_WhileEventsArrive_CountsEachOnce()
    {
        using var folder = new TemporaryFolder();
        var (log, weights) = (folder.Write("1.log", "a\n"), folder.Write("weights.csv", "line,weight\na,0\n"));
        await Sql.RunAsync(
            "CREATE STREAM busy WITH (wait_for_rows = false) AS "
            + $"SELECT count(*), max(weight) FROM follow('{log}') JOIN read_csv('{weights}') USING (line)");
        var refreshing = RefreshAsync();
        var events = 1;
        for (var isLast = false; !isLast; events++)
        {
            await Task.Delay(10, Token);
            isLast = refreshing.IsCompleted;
            await File.AppendAllTextAsync(log, "a\n", Token);
        }

        await refreshing;
        await Sql.BecomesAsync("FROM busy", $"{events},10");
        await Sql.RunAsync("DROP STREAM busy");

        async Task RefreshAsync()
        {
            for (var weight = 1; weight <= 10; weight++)
            {
                // The pauses spread the refreshes over the phases of an epoch. No assertion depends on their length.
                await Task.Delay(weight * 200, Token);
                File.Move(folder.Write("next.csv", $"line,weight\na,{weight}\n"), weights, overwrite: true);
                await Sql.RunAsync("ALTER STREAM busy REFRESH");
            }
        }
    }

    [LongestFact]
    public async Task File_JoinedAfterGrouping_CorrectsTheSinkWithoutAnEvent()
    {
        using var folder = new TemporaryFolder();
        var (names, output) = (folder.Write("names.csv", "line,rank\na,1\n"), folder.File("out.csv"));
        await Sql.RunAsync($"""
            CREATE STREAM ranked INTO '{output}' CHANGES AS change DEAD LETTERS INTO '{folder.File("bad.jsonl")}' AS
            FROM (SELECT line, count(*) AS n FROM follow('{folder.Write("1.log", "a\n")}') GROUP BY 1) JOIN read_csv('{names}') USING (line)
            """);
        await Sql.BecomesAsync("FROM ranked", "a,1,1");

        File.Move(folder.Write("next.csv", "line,rank\na,20\n"), names, overwrite: true);
        await Sql.BecomesAsync("FROM ranked", "a,1,20");
        await Sql.RunAsync("ALTER STREAM ranked STOP");
        folder.Write("names.csv", "line,rank\na,300\n");
        Assert.Contains(names, await Sql.RunAsync("ALTER STREAM ranked REFRESH"), StringComparison.Ordinal);
        await Sql.ReportsAsync("ranked,stopped");
        await Sql.RunAsync("ALTER STREAM ranked START");
        await Sql.BecomesAsync("FROM ranked", "a,1,300");
        await Sql.RunAsync("DROP STREAM ranked");

        Assert.Equal(
            ["line,n,rank,change", "a,1,1,1", "a,1,1,-1", "a,1,20,1", "a,1,20,-1", "a,1,300,1"],
            await File.ReadAllLinesAsync(output, Token));
    }

    [LongFact]
    public async Task Attempts_AtOneStatement_CreateOnce_AndDropNoLaterStream()
    {
        var create = Order($"CREATE STREAM again AS {Numbers}");
        var (first, second) = (await PrepareAsync(create), await PrepareAsync(create));
        var rival = await PrepareAsync(create with { Id = Guid.NewGuid() });
        await Sql.RefusesAsync("ALTER STREAM again STOP", "no stream again");

        Assert.Null((await first()).Error);
        Assert.Null((await second()).Error);
        Assert.Null((await (await PrepareAsync(create))()).Error);
        Assert.Contains("already exists", (await rival()).Error, StringComparison.Ordinal);

        var lateDrop = await PrepareAsync(Order("DROP STREAM again"));
        await Sql.RunAsync("DROP STREAM again");
        await Sql.RunAsync(create.Question.Text);
        await lateDrop();
        Assert.Equal("again already exists, and was not changed.", await Sql.RunAsync($"CREATE STREAM IF NOT EXISTS AGAIN AS {Numbers}"));
        await Sql.RefusesAsync("ALTER STREAM again REFRESH", "nothing to refresh");
        Assert.Contains("not processed", Assert.Single(await WarningsAsync()), StringComparison.Ordinal);
        await Sql.RefusesAsync("DROP VIEW IF EXISTS again", "DROP STREAM");
        await Sql.RefusesAsync("CREATE VIEW Again AS SELECT 1", "again is a stream");
        await Sql.RefusesAsync("CREATE TABLE again (n INT)", "again is a stream");
        await Sql.RefusesAsync($"CREATE STREAM other INTO TABLE again AS {Numbers}", "view of the stream again");
        await Sql.RunAsync("DROP STREAM again");

        async Task<IReadOnlyList<string>> WarningsAsync() =>
            (await Eventually.GivesAsync(() => Sql.QueryAsync($"FROM again", Token), _ => true)).Warnings;

        static StatementOrder Order(string text) => new(Guid.NewGuid(), Question(text), StatementPurpose.Execute);

        // Runs an attempt until it needs its permit, and returns a function that completes it.
        async Task<Func<Task<StatementProgress>>> PrepareAsync(StatementOrder order)
        {
            var grain = cluster.Client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());
            var prepared = await ClusterSql.PollAsync(wait => grain.RunAsync(order, wait, Token), Token);
            return () => ClusterSql.PollAsync(wait => grain.RunAsync(order with { Permit = prepared.Attempt }, wait, Token), Token);
        }
    }

    [LongFact]
    public async Task Create_ThatCannotWork_IsRefused_AndLeavesNoStream()
    {
        using var folder = new TemporaryFolder();
        var (input, output) = (folder.Write("in.csv", "a,b\n"), folder.File("out.csv"));
        await Sql.RunAsync("CREATE TABLE occupied (n DATE)");
        (string Text, string Reason)[] refused =
        [
            ($"INTO '{output}' AS SELECT count(*) AS n {Numbers}", "CHANGES AS"),
            ($"INTO '{output}' CHANGES AS N AS {Numbers}", "already has a column"),
            ($"INTO POSTGRES('none', 't') KEY (c) AS SELECT n, count(*) AS c {Numbers} GROUP BY n", "Use KEY (n)"),
            ($"INTO POSTGRES('none', 't') KEY (n) AS SELECT n, window_end, count(*) FROM {Days} GROUP BY ALL", "Use KEY (n, window_end)"),
            ($"KEEP NOTHING AS {Numbers}", "discard every row"),
            ("AS\nFROM follow(\n'a.log') x y", "LINE 3: 'a.log') x y\n                   ^"),
            ($"INTO POSTGRES('none', 't') AS {Numbers}", "ConnectionStrings:none"),
            ($"INTO '{input}' AS {Numbers}", "already exists"),
            ($"INTO 'store://main/a.csv' AS {Numbers}", "INTO TABLE"),
            ($"INTO '{output}' AS FROM follow('{folder.Path}', format = 'text')", "its own results"),
            ("INTO TABLE occupied AS FROM follow_table('occupied')", "its own results"),
            ($"INTO TABLE occupied AS {Numbers}", "n is INTEGER, but the column 'n' is DATE"),
            ($"INTO TABLE unfit AS {Numbers}", "another name"),
            ($"AS FROM follow('{input}')", "Give the columns"),
            ($"AS FROM follow('{folder.File("*.jsonl")}')", "Give the columns"),
            ($"AS FROM follow('{folder.File("none/*.log")}')", "does not exist"),
            ("AS FROM follow_pushed(columns = {n: 'INTEGR'})", "INTEGR"),
            ("AS FROM follow_pushed(columns = {code: 'TEXT'}) WHERE code = 7", "compared with a number"),
            ("AS FROM follow_pushed(columns = {n: 'INTERVAL'})", "Make it VARCHAR"),
        ];

        foreach (var (text, reason) in refused)
            await Sql.RefusesAsync($"CREATE STREAM unfit {text}", reason);

        await Sql.RefusesAsync($"INSERT INTO occupied FROM follow('{input}')", "Put CREATE STREAM");
        await Sql.RefusesAsync($"CREATE STREAM IF NOT EXISTS occupied AS {Numbers}", "The table occupied already exists");
        await Assert.ThrowsAsync<StreamNotFoundException>(() => cluster.Streams.Get("unfit").GetStatusAsync(Token));
        Assert.Equal([input], Directory.GetFiles(folder.Path));
    }

    [LongestFact]
    public async Task Examples_OfTheManual_Run()
    {
        using var folder = new TemporaryFolder();
        folder.Write("a.jsonl", """{"page":"a","ts":"2026-01-01T00:00:00Z","shop":"b","price":2}""" + "\n");
        await Sql.RunAsync("CREATE VIEW shops AS SELECT 'b' AS shop, 'north' AS region");
        var manual = new StringBuilder(
                await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "streams", "continuous-sql.md"), Token))
            .Replace("clicks/*", "a").Replace("sales/*", "a").Replace("/data", folder.Path).ToString();

        foreach (var statement in manual.Split("```sql").Skip(1).SelectMany(block => block.Split("```")[0].Split(';').SkipLast(1)))
        {
            await (statement.TrimStart().StartsWith("SELECT", StringComparison.Ordinal)
                ? Sql.BecomesAsync(statement, "a,1")
                : Sql.RunAsync(statement));
        }

        await Sql.BecomesAsync("FROM regions, minutes", "north,2,2026-01-01 00:00:00,a,1");
        await Assert.AllAsync(["STREAM busy_pages", "STREAM regions", "STREAM minutes", "VIEW shops"], one => Sql.RunAsync($"DROP {one}"));
    }

    [Fact]
    public void Key_OfJoinedRowsThatNoKeyIdentifies_Warns()
    {
        var plan = new ContinuousPlan { Columns = [new("id", "BIGINT")], PartialColumns = [], Partial = "" };
        var warnings = new List<string>();
        var joined = plan with { Tables = [new("shops", [])] };

        SinkCheck.Fit(new SqlSink(SqlSinkKind.Kafka, "t") { Keys = ["id"] }, ResultShape.Of(joined), warnings);
        SinkCheck.Fit(new SqlSink(SqlSinkKind.Postgres, "t") { Keys = ["ID"] }, ResultShape.Of(plan), warnings);
        SinkCheck.Fit(new SqlSink(SqlSinkKind.Postgres, "t") { Keys = ["ID"] }, ResultShape.Of(joined), warnings);

        Assert.Contains("PARTITION BY id", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Create_IntoATableWithRows_Warns()
    {
        await Sql.RunAsync("CREATE TABLE filled AS SELECT 1 AS n");
        var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM filling INTO TABLE filled AS {Numbers}"), Token);
        await Sql.RunAsync("DROP STREAM filling");

        Assert.Contains("already has rows", Assert.Single(created.Warnings), StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Statements_StayWithinAccessRulesAndFolders()
    {
        using var store = new TemporaryFolder();
        using var open = new TemporaryFolder();
        using var closed = new TemporaryFolder();
        using var certificates = new TestCertificates();
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = store.Path,
            ["Cluster:Files:WritableFolders:0"] = open.Path,
            ["Cluster:Sql:Folders:0"] = open.Path,
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
            ["Cluster:Access:ada"] = "developer",
            ["Cluster:Access:reports"] = "sql",
            ["Cluster:Access:billing"] = "sql, streams, files:main/tables/bills*",
        });
        var (ada, reports, billing) = (await ConnectAsync("ada"), await ConnectAsync("reports"), await ConnectAsync("billing"));
        Assert.Empty((await reports.QueryAsync($"SHOW STREAMS", Token)).Rows);
        open.Write("a.jsonl", "{\"n\":1}\n");
        var secret = closed.Write("b.jsonl", "{\"n\":2}\n");
        await billing.RunAsync($"CREATE STREAM s INTO TABLE bills AS FROM follow('{open.File("*.jsonl")}')");
        string[] statements =
            [$"CREATE STREAM t AS {Numbers}", "DROP STREAM s", "ALTER STREAM s STOP", "ALTER STREAM s START", "ALTER STREAM s REFRESH"];
        string[] sinks = ["INTO TABLE orders", "DEAD LETTERS INTO TABLE orders", $"INTO '{open.File("out.csv")}'"];

        await Assert.AllAsync(statements, text => DeniesAsync(reports, text));
        await Assert.AllAsync(sinks, sink => DeniesAsync(billing, $"CREATE STREAM t {sink} AS {Numbers}"));
        await ada.RefusesAsync($"CREATE STREAM t INTO '{closed.File("out.csv")}' AS {Numbers}", "Cluster:Files:WritableFolders");
        await ada.RefusesAsync($"CREATE STREAM t AS FROM follow('{secret}')", "Cluster:Sql:Folders");
        await ada.RefusesAsync($"CREATE STREAM t AS FROM follow('{secret}', format = 'text')", "Cluster:Sql:Folders");
        await ada.RefusesAsync($"CREATE STREAM t AS {Numbers} JOIN '{secret}' USING (n)", "Cluster:Sql:Folders");
        await reports.BecomesAsync("FROM s", "1");
        File.CreateSymbolicLink(open.File("later.jsonl"), secret);
        await reports.ReportsAsync("Cluster:Sql:Folders");
        Assert.Equal("1", await reports.TextAsync("FROM stale.s"));

        static Task DeniesAsync(ClusterSql sql, string text) => Assert.ThrowsAsync<AccessDeniedException>(() => sql.RunAsync(text));

        async Task<ClusterSql> ConnectAsync(string program) => (await silos.StartClientAsync(settings: certificates.Issue(program))).Sql;
    }

    private static SqlQuestion Question(string text) => new(text, new byte[sizeof(int)], Path.GetTempPath(), int.MaxValue);
}
