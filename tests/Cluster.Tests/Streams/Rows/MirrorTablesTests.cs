using Cluster.Cli.Connection;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Cli;
using Cluster.Tests.Streams.Statements;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Which tables a mirror copies, and which warnings their readers get.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MirrorTablesTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongestFact]
    public async Task Schema_IncludesLaterTables_AndLeavesOutThoseThatItWouldHarm()
    {
        await ExecuteAsync("""
            CREATE SCHEMA crm; SET search_path = crm;
            CREATE TABLE leads (id int PRIMARY KEY); CREATE TABLE audit (n int, what text); CREATE TABLE visits (n int, page text);
            CREATE TABLE codes (code text NOT NULL, n int); CREATE UNIQUE INDEX by_code ON codes (code); CREATE VIEW seen AS TABLE leads;
            ALTER TABLE codes REPLICA IDENTITY USING INDEX by_code; ALTER TABLE visits REPLICA IDENTITY FULL;
            INSERT INTO leads VALUES (1); INSERT INTO audit VALUES (1); INSERT INTO codes VALUES ('a', 1), ('b', 2);
            INSERT INTO visits VALUES (1, 'a'), (1, 'a'), (1, 'a'), (NULL, NULL), (NULL, NULL), (2, 'b')
            """);
        var created = await Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'crm.*')"), Token);
        Assert.Contains("crm.audit", Assert.Single(created.Warnings), StringComparison.Ordinal);
        await FollowsAsync("visits", "crm.visits");

        await ExecuteAsync("""
            SET search_path = crm; UPDATE audit SET n = 2; UPDATE codes SET code = 'c' WHERE n = 1; DELETE FROM codes WHERE n = 2;
            DELETE FROM visits WHERE ctid IN (SELECT min(ctid) FROM visits GROUP BY n); UPDATE visits SET page = 'c' WHERE n IS NULL;
            CREATE TABLE deals (id int PRIMARY KEY); INSERT INTO deals VALUES (7)
            """);
        var status = await StatusAsync(status => status.Copies.Count(copy => copy.State == TableCopyState.Following) == 4);
        Assert.Equal(TableCopyState.LeftOut, status.Copies.Single(copy => copy.Table == "audit").State);
        Assert.Null(status.Problem);

        await ExecuteAsync("ALTER TABLE crm.audit REPLICA IDENTITY FULL");
        await StatusAsync(status => status.Copies.All(copy => copy.State == TableCopyState.Following));
        foreach (var table in (string[])["visits", "codes", "deals", "audit"])
            await FollowsAsync(table, $"crm.{table}");

        // The application can update the table again as soon as the stream has seen this.
        await ExecuteAsync("ALTER TABLE crm.audit REPLICA IDENTITY DEFAULT");
        await WarnsAsync("audit", "no primary key");
        await ExecuteAsync("UPDATE crm.audit SET n = 3");
    }

    [LongTheory]
    [InlineData("owned.ledger")]
    [InlineData("owned.*")]
    public async Task Copy_RefusesOtherWriters_UntilItIsRemoved(string source)
    {
        await ExecuteAsync("""
            DROP SCHEMA IF EXISTS owned CASCADE; CREATE SCHEMA owned;
            CREATE TABLE owned.ledger (id int PRIMARY KEY); CREATE TABLE owned.others (id int PRIMARY KEY)
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', '{source}'), follow_postgres('shop', 'owned.others')");
        await RefusesAsync($"CREATE STREAM second_{Name} MIRROR follow_postgres('shop', 'owned.others') AS ledger");
        await RefusesAsync($"CREATE STREAM second_{Name} INTO TABLE ledger KEY (id) AS FROM follow_postgres('shop', 'owned.others')");
        await ExecuteAsync("INSERT INTO owned.ledger VALUES (1), (2)");
        await FollowsAsync("ledger", "owned.ledger");

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await RefusesAsync("DELETE FROM ledger WHERE id = 1");
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await RefusesAsync("INSERT INTO ledger VALUES (9)");
        await RefusesAsync("ALTER TABLE ledger ADD COLUMN note TEXT");
        await RefusesAsync("RESTORE ledger TO VERSION 0");
        await RefusesAsync("CREATE OR REPLACE TABLE ledger AS SELECT 9 AS id");
        await Sql.RunAsync("OPTIMIZE ledger");
        await FollowsAsync("ledger", "owned.ledger");

        await Sql.RunAsync($"ALTER STREAM {Name} REMOVE ledger");
        await Sql.RunAsync("DELETE FROM ledger WHERE id = 1");
        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RunAsync("INSERT INTO others VALUES (9)");
        Assert.Equal("2,9", await Sql.TextAsync("FROM ledger, others"));
        await Sql.RunAsync("DROP TABLE ledger");
        await Sql.RunAsync("DROP TABLE others");

        async Task RefusesAsync(string statement) => Assert.Contains(
            $"ledger is a copy of the stream {Name}",
            (await Assert.ThrowsAsync<SqlFailedException>(() => Sql.RunAsync(statement))).Message,
            StringComparison.Ordinal);
    }

    /// <summary>Servers from before May 2025 never send the changes of a table that was published during a write to it.</summary>
    [LongFact]
    public async Task Table_ThatIsAddedDuringAWrite_GetsItsLaterChanges()
    {
        await ExecuteAsync("CREATE TABLE early (id int PRIMARY KEY); CREATE TABLE added (id int PRIMARY KEY)");
        await MirrorAsync("early");
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, "BEGIN; INSERT INTO added VALUES (1)");

        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'added')");
        await Eventually.GivesAsync(
            () => QueryAsync("""
                SELECT 'published' FROM pg_publication_tables WHERE tablename = 'added'
                UNION ALL SELECT 'waiting' FROM pg_locks WHERE relation = 'added'::regclass AND NOT granted
                """),
            found => found.Count > 0);
        await ExecuteAsync(writer, "COMMIT");
        await FollowsAsync("added");
        await ExecuteAsync("INSERT INTO added VALUES (2), (3)");

        await FollowsAsync("added");
    }

    [LongFact]
    public async Task Migration_ThatDeletesRowsBetweenTwoKeys_RunsWithTheFullReplicaIdentity()
    {
        const string Migration = """
            ALTER TABLE likes DROP CONSTRAINT likes_pkey;
            DELETE FROM likes a USING likes b WHERE a.who = b.who AND a.id > b.id;
            ALTER TABLE likes DROP COLUMN id, ADD PRIMARY KEY (who)
            """;
        await ExecuteAsync("CREATE TABLE likes (id serial PRIMARY KEY, who int NOT NULL); INSERT INTO likes (who) VALUES (1), (1), (2)");
        await MirrorAsync("likes");

        await Assert.ThrowsAsync<PostgresException>(() => ExecuteAsync(Migration));
        await ExecuteAsync($"ALTER TABLE likes REPLICA IDENTITY FULL; {Migration}; ALTER TABLE likes REPLICA IDENTITY DEFAULT");

        await FollowsAsync("likes");
    }

    [LongestFact]
    public async Task Command_AddsRemovesAndRefillsCopies_OneByOne()
    {
        await ExecuteAsync("""
            CREATE TABLE one (id int PRIMARY KEY); CREATE TABLE two (id int PRIMARY KEY, n numeric);
            INSERT INTO one SELECT generate_series(1, 500); INSERT INTO two VALUES (1, 'NaN')
            """);
        await using var appHost = await FakeAppHost.StartAsync();
        Assert.Equal("", await FailureOfAsync("one", "--deletion-vectors"));
        Assert.Equal("500", await Sql.TextAsync("SELECT count(*) FROM one"));
        Assert.Contains("has other options", await FailureOfAsync("two", "--interval", "5"), StringComparison.Ordinal);
        Assert.Contains("cannot hold NaN", await FailureOfAsync("one", "two"), StringComparison.Ordinal);
        Assert.Equal("", await FailureOfAsync("--type", "two.n=VARCHAR"));
        Assert.Equal("1,NaN", await Sql.TextAsync("FROM two"));

        await Sql.RunAsync("DROP TABLE two");
        await ExecuteAsync("UPDATE two SET n = 2");
        await StatusAsync(status => status.Problem?.Contains("REFRESH two", StringComparison.Ordinal) == true);
        Assert.Equal("", await FailureOfAsync("two", "--again"));
        Assert.Equal("1,2", await Sql.TextAsync("FROM two"));

        Assert.Equal("", await FailureOfAsync("two", "--remove"));
        await StatusAsync(status => status.Copies.Count == 1);
        await ExecuteAsync("INSERT INTO two VALUES (3); DELETE FROM one WHERE id = 1");
        await FollowsAsync("one");

        Assert.Equal(("id,n\n1,2", ""), await MigratingShop.ReadCopyAsync(Sql, "two"));
        Assert.Equal(["one"], await QueryAsync("SELECT tablename::text FROM pg_publication_tables"));
        Assert.InRange((await StatusAsync(_ => true)).Events, 500, 999);
        Assert.Contains("no copy three. It has one.", await FailureOfAsync("three", "--again"), StringComparison.Ordinal);

        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RunAsync("DROP TABLE one");
        Assert.Equal("", await FailureOfAsync("one", "--interval", "3600"));
        Assert.Equal("499", await Sql.TextAsync("SELECT count(*) FROM one"));

        async Task<string> FailureOfAsync(params string[] arguments)
        {
            var run = await CliRun.RunAsync(
                appHost.Folder, ["mirror", "shop", .. arguments, "--name", Name],
                (_, _, _) => Task.FromResult(new ClusterConnection(Silos.Client)));
            return run.ExitCode == 0 ? "" : run.Error;
        }
    }

    [LongestFact]
    public async Task Copy_KeepsItsRowsAndWarns_WhileStopped_AfterAGap_AndUntilItsSnapshotIsComplete()
    {
        await ExecuteAsync("CREATE TABLE rentals (id int PRIMARY KEY); INSERT INTO rentals SELECT generate_series(1, 30000)");
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, "BEGIN; SELECT txid_current()");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'rentals')");
        await WarnsAsync("rentals", "until its first snapshot is complete");
        await ExecuteAsync(writer, "COMMIT");
        Assert.Equal(["0", "30000"], (await CountsAsync(until: "30000")).Union(["0"]).Order());

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await WarnsAsync("rentals", "is stopped");
        var stopped = (await Silos.Client.Tables.ListAsync(Token)).Single(table => table.Name == "rentals").Version;
        await WarnsAsync($"rentals AT (VERSION => {stopped})", "is stopped");
        await ExecuteAsync("SELECT pg_terminate_backend(active_pid, 60000) FROM pg_replication_slots");
        await ExecuteAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots; DELETE FROM rentals WHERE id <= 10");
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await WarnsAsync("rentals", "was dropped");

        await ExecuteAsync(writer, "BEGIN; SELECT txid_current()");
        await SkipAsync("was dropped");
        await WarnsAsync("rentals", "until its new snapshot is complete");
        await ExecuteAsync(writer, "COMMIT");
        Assert.Equal(["29990", "30000"], (await CountsAsync(until: "29990")).Union(["30000"]).Order());

        // An outside reader can open any version.
        var last = (await Silos.Client.Tables.ListAsync(Token)).Single(table => table.Name == "rentals").Version;
        var counts = Enumerable.Range(0, (int)last! + 1).Select(version => $"(SELECT count(*) FROM rentals AT (VERSION => {version}))");
        Assert.Matches("^(0,)+(30000,)+(29990,?)+$", await Sql.TextAsync($"SELECT {string.Join(", ", counts)}"));

        async Task<HashSet<string>> CountsAsync(string until)
        {
            var seen = new HashSet<string>();
            await Eventually.GivesAsync(ReadAsync, isRight => isRight);
            return seen;

            async Task<bool> ReadAsync()
            {
                var (rows, warnings) = await MigratingShop.ReadCopyAsync(Sql, "(SELECT count(*) AS n FROM rentals)");
                seen.Add(rows[2..]);
                Assert.True(rows[2..] == until || warnings is not "", rows);
                return warnings is "";
            }
        }
    }

    [LongestFact]
    public async Task Copies_OfManyQuietTables_WarnOnlyWhileTheLogIsLate()
    {
        await ExecuteAsync("CREATE SCHEMA many;" + string.Concat(Enumerable.Range(0, 200).Select(number =>
            $"CREATE TABLE many.quiet{number} AS SELECT 1 AS id, 'a' AS a; ALTER TABLE many.quiet{number} ADD PRIMARY KEY (id);")));
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'many.*')");
        await StatusAsync(status => status.Copies.Count(copy => copy.State == TableCopyState.Following) == 200);
        await Task.Delay(MirrorStatus.MaxLag * 1.5, Token);
        await FollowsAsync("quiet199", "many.quiet199");

        var sender = Assert.Single(await QueryAsync("SELECT active_pid::text FROM pg_replication_slots"));
        await Server.PauseSessionAsync(sender, async () =>
        {
            await ExecuteAsync("DELETE FROM many.quiet0");
            await WarnsAsync("quiet0", "The table quiet0");
        });

        await FollowsAsync("quiet0", "many.quiet0");
    }

    [LongFact]
    public async Task KeyedTableOfAQuery_Warns_WhileItsStreamIsStopped()
    {
        await ExecuteAsync("CREATE TABLE tills (id int PRIMARY KEY); INSERT INTO tills VALUES (1)");
        await Sql.RunAsync(
            $"CREATE STREAM {Name} INTO TABLE doubled KEY (id) AS SELECT 2 * id AS id FROM follow_postgres('shop', 'tills')");
        await FollowsAsync("doubled", "(SELECT 2 * id AS id FROM tills) t");

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");

        await WarnsAsync("doubled", "is stopped");
        var job = await Silos.Client.Data.ReadTable<Till>("doubled").WriteTableAsync("tills_again", cancellationToken: Token);
        Assert.Contains("is stopped", Assert.Single(job.Warnings), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Copy_ContinuesOnAPromotedStandby_WithoutASnapshot()
    {
        await RequireVersionAsync(17);
        await using var first = (await PostgresServer.TryStartAsync("wal_level=logical", "synchronized_standby_slots=standby"))!;
        await using var second = await first.StartStandbyAsync("wal_level=logical", "sync_replication_slots=on", "hot_standby_feedback=on");
        var (old, next) = ($"{first.ConnectionString};Database=postgres", $"{second.ConnectionString};Database=postgres");
        var hosts = new[] { next, old }.Select(server => $"127.0.0.1:{new NpgsqlConnectionStringBuilder(server).Port}");
        Silos.Connect("pair", $"Host={string.Join(',', hosts)};Username=postgres;Database=postgres");
        await MigratingShop.ReadSourceAsync(old, "CREATE TABLE seats AS SELECT generate_series(1, 500) AS id");
        await MigratingShop.ReadSourceAsync(old, "ALTER TABLE seats ADD PRIMARY KEY (id)");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('pair', 'seats')");
        await Sql.BecomesAsync("SELECT count(*) FROM seats", "500");

        // A standby keeps a slot once that has advanced past the standby's own start.
        await Eventually.TrueAsync(
            async () =>
            {
                await MigratingShop.ReadSourceAsync(old, "SELECT pg_log_standby_snapshot(), pg_sleep(0.3)");
                return await MigratingShop.ReadSourceAsync(next, "SELECT temporary FROM pg_replication_slots") == "temporary\nf";
            },
            "the standby has the slot");
        await MigratingShop.ReadSourceAsync(old, "DELETE FROM seats WHERE id = 1");
        await Sql.BecomesAsync("SELECT count(*) FROM seats", "499");
        await first.KillAsync();
        await MigratingShop.ReadSourceAsync(next, "SELECT pg_promote()");
        await MigratingShop.ReadSourceAsync(next, "DELETE FROM seats WHERE id = 2");

        await Sql.BecomesAsync("SELECT count(*) FROM seats", "498");
        Assert.InRange((await StatusAsync(_ => true)).Events, 500, 999);
        await Sql.RunAsync($"DROP STREAM {Name}");
        await first.RestartAsync();
    }

    public sealed record Till(int Id);
}
