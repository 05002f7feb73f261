using Cluster.Schedules;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>A read of a view or a copy gives a result of its query, or fails unless it asks for stale rows.</summary>
[Collection(nameof(StreamSilos))]
public sealed class StaleReadTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongFact]
    public async Task View_RightAfterCreate_HasAllRows()
    {
        using var folder = new TemporaryFolder();
        var log = folder.Write("a.log", string.Concat(Enumerable.Repeat("a\n", 400_000)));
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE t{Name} KEY (line) AS SELECT line, count(*) FROM follow('{log}') GROUP BY 1");

        var answers = await Task.WhenAll(FirstAnswerAsync($"FROM {Name}"), FirstAnswerAsync($"FROM t{Name}"));

        Assert.Equal(["a,400000", "a,400000"], answers);
    }

    [LongestFact]
    public async Task View_OfALogThatAlwaysEndsWithinALine_BecomesComplete()
    {
        using var folder = new TemporaryFolder();
        var log = folder.Write("a.log", "a\nb");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT max(line) FROM follow('{log}')");
        await Sql.BecomesAsync($"FROM stale.{Name}", "a");

        await File.AppendAllTextAsync(log, "\nc", Token);

        Assert.Equal("b", await FirstAnswerAsync($"FROM {Name}"));
    }

    [LongFact]
    public async Task View_BehindABadEvent_FailsEachReader_UntilTheSkip()
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("a.jsonl", "{\"id\":1}\n");
        await Sql.RunAsync(
            $"CREATE STREAM {Name} INTO TABLE t{Name} KEY (id) AS SELECT id FROM follow('{file}', columns = {{id: 'INT'}}) GROUP BY id");
        await Sql.RunAsync($"CREATE VIEW v{Name} AS FROM {Name}");
        await Sql.BecomesAsync($"FROM t{Name}", "1");
        await File.AppendAllTextAsync(file, "{\"id\":0.5}\n{\"id\":2}\n", Token);
        await StatusAsync(status => status.HeldAt is not null);

        foreach (var name in (string[])[Name, $"t{Name}", $"v{Name}"])
        {
            await FailsAsync(() => Sql.TextAsync($"FROM {name}"), "line 2");
            await FailsAsync(() => Sql.TextAsync($"FROM stale.{name} a, {name} b"), "line 2");
            Assert.Equal("1", await Sql.TextAsync($"WITH {name} AS (SELECT 7 AS id) SELECT {name}.id FROM stale.{name}"));
            Assert.Contains("line 2", Assert.Single((await Sql.QueryAsync(SqlQuery.FromText($"FROM stale.{name}"), Token)).Warnings));
            Assert.Single((await Sql.QueryAsync(SqlQuery.FromText($"DESCRIBE FROM {name}"), Token)).Rows);
        }

        await FailsAsync(() => Silos.Streams.ReadViewAsync<Row>(Name, Token), $"stale.{Name}");
        Assert.Equal([new(1)], await Silos.Streams.ReadViewAsync<Row>($"stale.{Name}", Token));

        await SkipAsync("0.5");
        await Sql.BecomesAsync($"FROM {Name}", "1; 2");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        Assert.Contains("is stopped", Assert.Single((await Sql.QueryAsync(SqlQuery.FromText($"FROM {Name}"), Token)).Warnings));
        await Sql.RunAsync($"DROP VIEW v{Name}");
    }

    [LongFact]
    public async Task Copy_ThatAFaultHasStopped_FailsQueriesJobsAndSchedules_WhileOthersAnswer()
    {
        await ExecuteAsync("""
            CREATE TABLE faulty (id int PRIMARY KEY, due date); INSERT INTO faulty VALUES (1);
            CREATE TABLE sound (id int PRIMARY KEY); INSERT INTO sound VALUES (1)
            """);
        await MirrorAsync("faulty", "sound");
        await Sql.RunAsync("CREATE TABLE report (id INT)");
        await ExecuteAsync("INSERT INTO faulty VALUES (2, 'infinity')");
        await StatusAsync(status => status.Copies.Any(copy => copy.State == TableCopyState.Stopped));

        await FailsAsync(() => Sql.TextAsync("FROM faulty"), "column due");
        await FailsAsync(() => Silos.Client.Data.ReadTable<Row>("faulty").ToListAsync(Token), "stale.faulty");
        var schedules = Silos.Client.Schedules;
        const string Merge = "MERGE INTO report r USING faulty f ON r.id = f.id WHEN NOT MATCHED THEN INSERT VALUES (f.id)";
        await schedules.SetAsync(new(Name, "0 2 29 2 *") { Sql = Merge }, Token);
        await schedules.TriggerAsync(Name, Token);
        var ended = await Eventually.GivesAsync(() => schedules.ListAsync(Token), all => all is [{ Runs: [{ IsFinal: true }] }]);
        await schedules.DeleteAsync(Name, Token);

        Assert.Equal(ScheduleRunState.Failed, ended[0].Runs[0].State);
        Assert.Equal("", await Sql.TextAsync("FROM report"));
        Assert.Equal([new(1)], await Silos.Client.Data.ReadTable<Row>("stale.faulty").ToListAsync(Token));
        Assert.Equal("1,1", await Sql.TextAsync("SELECT faulty.id, sound.id FROM stale.faulty, sound"));
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        Assert.Contains("is stopped", Assert.Single((await Sql.QueryAsync($"FROM sound", Token)).Warnings));
        await FailsAsync(() => Sql.TextAsync("FROM faulty"), "column due");
    }

    [LongFact]
    public async Task Copy_BeforeItsFirstSnapshot_FailsWhileStopped_AndIsAwaitedWhileItRuns()
    {
        await ExecuteAsync("CREATE TABLE unfilled (id int PRIMARY KEY); INSERT INTO unfilled VALUES (1), (2)");
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, "BEGIN; SELECT txid_current()");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'unfilled')");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");

        await FailsAsync(() => Sql.TextAsync("FROM unfilled"), "until its first snapshot is complete");
        Assert.Equal("0", await Sql.TextAsync("SELECT count(*) FROM stale.unfilled"));

        await Sql.RunAsync($"ALTER STREAM {Name} START");
        var answer = FirstAnswerAsync("SELECT count(*) FROM unfilled");
        await ExecuteAsync(writer, "COMMIT");
        Assert.Equal("2", await answer);
    }

    [LongestFact]
    public async Task View_WhoseSnapshotCannotBegin_FailsAfterAWait()
    {
        await ExecuteAsync("CREATE TABLE awaited (id int PRIMARY KEY)");
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, "BEGIN; SELECT txid_current()");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT count(*) FROM follow_postgres('shop', 'awaited')");

        await FailsAsync(() => Sql.TextAsync($"FROM {Name}"), "Try again later");
        await ExecuteAsync(writer, "COMMIT");
    }

    [LongestFact]
    public async Task Copy_WhoseDatabaseStaysUnreachable_Fails_UntilItIsBack()
    {
        await ExecuteAsync("CREATE TABLE remote (id int PRIMARY KEY); INSERT INTO remote VALUES (1)");
        await MirrorAsync("remote");
        await Server.KillAsync();
        try
        {
            await Eventually.GivesAsync(
                async () => await Record.ExceptionAsync(() => Sql.TextAsync("FROM remote")),
                failure => failure?.Message.Contains("a fault has stopped", StringComparison.Ordinal) == true);
        }
        finally
        {
            await Server.RestartAsync();
        }

        await Sql.BecomesAsync("FROM remote", "1");
    }

    private static async Task FailsAsync(Func<Task> read, string words) =>
        Assert.Contains(words, (await Assert.ThrowsAnyAsync<ClusterException>(read)).Message, StringComparison.Ordinal);

    /// <summary>Asks again only if the stream needs longer than a query waits, as on a busy machine.</summary>
    private Task<string> FirstAnswerAsync(string query) => Eventually.GivesAsync(() => Sql.TextAsync(query), _ => true);

    public sealed record Row(int Id);
}
