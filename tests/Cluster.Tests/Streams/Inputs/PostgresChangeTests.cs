using System.Text.Json;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using NpgsqlTypes;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Logical replication from a real server. In statements, <c>#</c> is the test's table.</summary>
public sealed partial class PostgresChangeTests(PostgresForStreams server) : PostgresTestBase(server)
{
    private const string Full = "ALTER TABLE # REPLICA IDENTITY FULL;";
    private const string Plain = $"CREATE TABLE # (id int PRIMARY KEY, name text, n int); {Full} INSERT INTO # VALUES (1, 'a', 1);";

    private const string Partitioned = """
        CREATE TABLE # (id int PRIMARY KEY, name text, n int) PARTITION BY RANGE (id);
        CREATE TABLE #_a PARTITION OF # FOR VALUES FROM (0) TO (10); ALTER TABLE #_a REPLICA IDENTITY FULL;
        CREATE TABLE #_b (n int, name text, id int NOT NULL); ALTER TABLE #_b REPLICA IDENTITY FULL;
        ALTER TABLE # ATTACH PARTITION #_b FOR VALUES FROM (10) TO (20); INSERT INTO # VALUES (1, 'a', 1), (11, 'b', 2);
        """;

    private readonly string _table = $"t{Guid.NewGuid():N}";

    [LongFact]
    public async Task Changes_FollowTheSnapshot_WithWholeRows()
    {
        await using var run = await StartAsync($"{Plain} ALTER TABLE # ALTER name SET STORAGE EXTERNAL");
        var large = new string('é', 50_000);

        await RunAsync($"INSERT INTO # VALUES (2, '{large}', 2); UPDATE # SET id = 3 WHERE id = 2; ALTER TABLE # ADD other int; "
            + "DELETE FROM # WHERE id = 1; SAVEPOINT s; DELETE FROM #; ROLLBACK TO s; TRUNCATE #; INSERT INTO # VALUES (4, NULL, 4)");
        await run.ReadSomeAsync();

        Assert.Equal<RowChange<Item>>(
            [
                new(ChangeKind.Insert, null, new(1, "a", 1)), new(ChangeKind.Insert, null, new(2, large, 2)),
                new(ChangeKind.Update, new(2, large, 2), new(3, large, 2)), new(ChangeKind.Delete, new(1, "a", 1), null),
                new(ChangeKind.Clear, null, null), new(ChangeKind.Insert, null, new(4, null, 4)),
            ],
            run.Changes.Select(change => change with { Time = default }));
        Assert.Same(run.Changes[0], Assert.Single(run.Changes, change => change.Time == DateTime.MinValue));
    }

    [LongFact]
    public async Task Values_AreTheSame_InTheSnapshotAndInTheLog()
    {
        await RunAsync($$"""
            CREATE TYPE #_day AS ENUM ('monday'); CREATE DOMAIN #_price AS numeric(20, 4);
            CREATE TABLE # (code char(3) PRIMARY KEY, "Week day" #_day, price #_price, ratio float8, at timestamptz, span interval,
              bytes bytea, tags text[], doc jsonb); {{Full}}
            INSERT INTO # VALUES ('a''', 'monday', 1234567890123456.789, 0.1::float8 + 0.2, '2026-02-03 04:05:06.789+01', '-1 day 1s',
              '\x00ff', '{"a,b",NULL}', '[1]');
            ALTER TABLE # ADD is_late bool DEFAULT true
            """);
        await using var run = Replay<Typed>(
            $"{As("postgres")};Options='-c DateStyle=SQL,DMY -c extra_float_digits=0 -c TimeZone=Asia/Kolkata'");
        await run.CatchUpAsync();
        await RunAsync("DELETE FROM #");
        await run.ReadSomeAsync();

        var expected = new Typed(
            "a' ", DayOfWeek.Monday, 1234567890123456.7890m, 0.1 + 0.2, new DateTime(2026, 2, 3, 3, 5, 6, 789, DateTimeKind.Utc),
            TimeSpan.FromSeconds(-86_399), [0, 255], ["a,b", null], "[1]", true);
        Assert.Equal([expected, expected], run.Changes.Select(change => change.After ?? change.Before));
    }

    [LongestFact]
    public Task RandomWrites_WithCrashes_ReplayToTheTable() => WriteAndCrashAsync(seed: 1);

    [LongestTheory]
    [InlineData(2)]
    [InlineData(3)]
    public Task RandomWrites_WithMoreSeeds_ReplayToTheTable(int seed) => WriteAndCrashAsync(seed);

    [LongFact]
    public async Task LargeTransaction_WhileTheOldReaderHoldsTheSlot_ContinuesInTheMiddle()
    {
        await using var run = await StartAsync(Plain);
        await RunAsync("INSERT INTO # SELECT i, 'x', i FROM generate_series(2, 30000) i");
        await run.ReadSomeAsync();
        run.Commit();
        Assert.InRange(run.Rows.Count, 2, 20_000);
        await run.ReadSomeAsync();
        await ConfirmsAsync(run, LogPosition.Parse(run.Reader!.Position).Lsn);

        await using var old = run.Abandon();

        await AssertEqualsTableAsync(run);
        Assert.Equal(30_000, run.Changes.Count);
    }

    [LongFact]
    public async Task Slot_OfAQuietTable_AdvancesOnlyWithCommits()
    {
        await using var run = await StartAsync(Plain);
        var first = await ConfirmedAsync(run);
        await RunAsync("CREATE TABLE #_other AS SELECT generate_series(1, 1000)");
        var end = await ReadToEndAsync(run);
        Assert.Equal(first, await ConfirmedAsync(run));

        run.Commit();
        await RunAsync("DELETE FROM #");
        await run.ReadSomeAsync();
        await ConfirmsAsync(run, end);
        await run.Abandon().DisposeAsync();

        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task Snapshot_WaitsForAWriter_AndSurvivesATruncation()
    {
        await RunAsync($"{Plain} INSERT INTO # SELECT i, 'x', i FROM generate_series(2, 13000) i");
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, $"BEGIN; INSERT INTO {_table} VALUES (0, 'slow', 0)");
        await using var run = Replay<Item>();
        await run.ReadUntilAsync(() => run.Reader!.Waiting!.Contains("waits for writing", StringComparison.Ordinal));
        await Eventually.GivesAsync(
            () => QueryAsync("SELECT query FROM pg_stat_activity WHERE wait_event = 'transactionid'"), waiting => waiting.Count > 0);
        await run.StopAsync();
        await ExecuteAsync(writer, "COMMIT");
        await run.ReadSomeAsync();
        Assert.Contains(new Item(0, "slow", 0), run.Rows);
        await run.StopAsync();

        await RunAsync("TRUNCATE #; INSERT INTO # VALUES (5, 'copied', 0), (12000, 'not yet', 0)");

        await AssertEqualsTableAsync(run);
    }

    [LongestFact]
    public async Task Rows_ThatDoNotFit_AreBadOnce_AndCountAsAbsent()
    {
        await RunAsync($"{Plain} INSERT INTO # VALUES (2, 'b', NULL)");
        await using var run = Replay<Item>();
        var bad = await run.ReadToBadAsync();
        Assert.Equal(($"{_table}, id 2", """{"id":"2","name":"b","n":null}""", false), (bad.Place, bad.Event, run.Reader!.NeedsSkip));
        run.Reader.PassBad();
        await run.CatchUpAsync();

        await RunAsync("UPDATE # SET n = 2 WHERE id = 2; UPDATE # SET n = NULL WHERE id = 1; DELETE FROM # WHERE id = 1");
        await run.ReadToBadAsync();
        run.Reader.PassBad();
        await run.StopAsync();

        await AssertEqualsTableAsync(run);
        Assert.Equal([ChangeKind.Insert, ChangeKind.Insert, ChangeKind.Delete], run.Changes.Select(change => change.Kind));
    }

    [LongFact]
    public async Task Partitions_AreReadAsOneTable()
    {
        await using var run = await StartAsync(Partitioned);

        await RunAsync("CREATE TABLE #_c PARTITION OF # DEFAULT; ALTER TABLE #_c REPLICA IDENTITY FULL; UPDATE # SET id = id + 11");
        await AssertEqualsTableAsync(run);
        await RunAsync("TRUNCATE #; INSERT INTO # VALUES (15, 'c', 3)");
        await ExecuteAsync($"VACUUM FULL {_table}");
        await AssertEqualsTableAsync(run);
    }

    [LongestTheory]
    [InlineData(false, "SELECT pg_drop_replication_slot('@'); DELETE FROM #", "was dropped")]
    [InlineData(false, "DELETE FROM #|SELECT pg_replication_slot_advance('@', pg_current_wal_flush_lsn())", "is ahead")]
    [InlineData(false, "DROP PUBLICATION @|DELETE FROM #", "publication")]
    [InlineData(false, "ALTER PUBLICATION @ DROP TABLE #|DELETE FROM #|ALTER PUBLICATION @ ADD TABLE #", "publication")]
    [InlineData(false, $"DROP TABLE #; {Plain}", "was replaced")]
    [InlineData(false, "ALTER TABLE # DROP n, ADD n int DEFAULT 7", "columns")]
    [InlineData(false, "ALTER TABLE # ALTER n TYPE int USING n * 100", "rewritten")]
    [InlineData(false, $"ALTER TABLE # REPLICA IDENTITY DEFAULT; UPDATE # SET n = 5; {Full}", "REPLICA IDENTITY")]
    [InlineData(true, "TRUNCATE #_a", "truncated")]
    [InlineData(true, "DROP TABLE #_a", "dropped")]
    [InlineData(true, "CREATE TABLE #_c (LIKE #); ALTER TABLE #_c REPLICA IDENTITY FULL; INSERT INTO #_c VALUES (21, 'c', 3); "
        + "ALTER TABLE # ATTACH PARTITION #_c DEFAULT", "attached")]
    [InlineData(true, "CREATE UNLOGGED TABLE #_c PARTITION OF # DEFAULT; INSERT INTO # VALUES (21, 'c', 3)|"
        + "ALTER TABLE #_c SET LOGGED, REPLICA IDENTITY FULL", "rewritten")]
    public async Task Gap_IsReported_AndSkippingTakesANewSnapshot(bool isPartitioned, string transactions, string reason)
    {
        await using var run = await StartAsync(isPartitioned ? Partitioned : Plain);
        await StopAsync(run);
        foreach (var transaction in transactions.Split('|'))
            await RunAsync(transaction.Replace("@", SlotOf(run), StringComparison.Ordinal));

        await AssertGapAsync(run, reason);
    }

    [LongFact]
    public async Task RenamedEnumValue_IsAGap()
    {
        await using var run = await StartAsync($"{Plain} CREATE TYPE #_e AS ENUM ('a'); ALTER TABLE # ALTER name TYPE #_e USING name::#_e");

        await RunAsync("ALTER TYPE #_e RENAME VALUE 'a' TO 'b'; UPDATE # SET n = 2");

        await AssertGapAsync(run, "enum");
    }

    [LongestTheory]
    [InlineData("UPDATE # SET n = 2", "")]
    [InlineData("", "UPDATE # SET n = 3")]
    [InlineData("UPDATE # SET n = 2", "UPDATE # SET n = 3")]
    [InlineData("", "")]
    public async Task DiskImage_RestoredWithItsSlot_IsAGap_IfTheRowsDiffer(string lost, string afterwards)
    {
        await using var run = await StartAsync(Plain);
        await run.StopAsync();
        await Server.SaveImageAsync();
        await RunAsync(lost);
        await FillLogAsync(1);
        await ReadToEndAsync(run);

        await RestoreAsync(2);
        if (lost + afterwards is not "")
        {
            await AssertGapAsync(run, "restore of the database", thenWrites: false);

            // The stream has read no change since its new snapshot, so the log has nothing to compare.
            await RestoreAsync(3);
            await AssertGapAsync(run, "restore of the database");
        }

        await AssertEqualsTableAsync(run);

        Task FillLogAsync(int megabytes) => RunAsync($"SELECT pg_logical_emit_message(true, 'filler', repeat('x', {megabytes}000000))");

        async Task RestoreAsync(int megabytes)
        {
            await run.StopAsync();
            await Server.RestoreImageAsync();
            await RunAsync(afterwards);
            await FillLogAsync(megabytes);
        }
    }

    [LongestFact]
    public async Task Server_ShutsDown_WhileTheStreamIsBlocked()
    {
        await using var run = await StartAsync(Plain);
        run.Commit();
        var committed = LogPosition.Parse(run.Reader!.Position).Lsn;
        await RunAsync("UPDATE # SET n = 2");
        await run.ReadSomeAsync();
        await ConfirmsAsync(run, committed);
        await run.Reader.Arrival!;

        var stopping = Server.StopAsync();
        var first = await Task.WhenAny(stopping, Task.Delay(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken));
        await run.Abandon().DisposeAsync();
        await stopping;
        await Server.RestartAsync();

        Assert.Same(stopping, first);
        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task Rewrite_ThatCommitsDuringACheck_IsAGap()
    {
        await using var run = await StartAsync(Plain);
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, $"BEGIN; ALTER TABLE {_table} ALTER n TYPE int USING n * 100; LOCK pg_enum");
        var reading = run.ReadToBadAsync();
        await Eventually.GivesAsync(() => QueryAsync("SELECT mode FROM pg_locks WHERE NOT granted"), waiting => waiting.Count > 0);

        await ExecuteAsync(writer, "COMMIT");

        Assert.Contains("rewritten", (await reading).Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Partition_ThatWasUnlogged_StaysAGap()
    {
        await using var run = await StartAsync(Partitioned);
        await RunAsync("ALTER TABLE #_a SET UNLOGGED; DELETE FROM #_a");
        await run.ReadToBadAsync();
        await run.StopAsync();

        await RunAsync("ALTER TABLE #_a SET LOGGED");

        await AssertGapAsync(run, "unlogged");
    }

    [LongFact]
    public async Task NewRowType_ThatOtherRowsFit_IsAGap()
    {
        await RunAsync($"{Plain} INSERT INTO # VALUES (2, 'b', NULL)");
        await using var strict = Replay<Item>();
        await using var loose = Replay<LooseItem>();
        await strict.ReadToBadAsync();
        strict.Reader!.PassBad();
        await Task.WhenAll(strict.CatchUpAsync(), loose.CatchUpAsync());
        await using var widened = Replay<LooseItem>(plan: strict.Plan);
        await using var narrowed = Replay<Item>(plan: loose.Plan);
        widened.Restore(strict.Reader.Position);
        narrowed.Restore(loose.Reader!.Position);

        await RunAsync("DELETE FROM # WHERE id = 2");

        Assert.Contains("row type", (await widened.ReadToBadAsync()).Error, StringComparison.Ordinal);
        Assert.Contains("row type", (await narrowed.ReadToBadAsync()).Error, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Reads_ExceedTheirLimit_OnlyForATransaction()
    {
        await RunAsync($"{Plain} INSERT INTO # SELECT i, 'x', i FROM generate_series(2, 9) i");
        await using var run = Replay<Item>();
        run.Limit = 2;
        await run.ReadSomeAsync();
        Assert.Equal(2, run.Changes.Count);
        await run.StopAsync();
        await AssertEqualsTableAsync(run);
        await run.StopAsync();

        await RunAsync("UPDATE # SET n = 0 WHERE id <= 3");
        await RunAsync("DELETE FROM # WHERE id = 1");
        await run.ReadSomeAsync();

        Assert.Equal(12, run.Changes.Count);
        await run.StopAsync();
        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task Key_WhoseOperatorsAreNotInTheSearchPath_IsRefused()
    {
        await RunAsync($"""
            CREATE SCHEMA #; CREATE EXTENSION citext SCHEMA #; CREATE TABLE # (id int, name #.citext PRIMARY KEY, n int); {Full}
            INSERT INTO # SELECT i, CASE WHEN i < 4500 THEN 'a' ELSE 'B' END || i, 0 FROM generate_series(1, 5000) i
            """);
        await using var refused = Replay<Item>();
        await using var run = Replay<Item>($"{As("postgres")};Search Path=public,{_table}");

        var error = await Assert.ThrowsAsync<ClusterException>(() => AssertEqualsTableAsync(refused));

        Assert.Contains("Search Path", error.Message, StringComparison.Ordinal);
        await AssertEqualsTableAsync(run);
    }

    [LongTheory]
    [InlineData("postgres://me:secret@127.0.0.1/shop")]
    [InlineData("postgres://me:secret@127.0.0.1/shop?sslmode=require")]
    [InlineData("Password=a;secret;Host=127.0.0.1")]
    public void ConnectionString_InAnotherFormat_IsRefused_AndNotShown(string database) =>
        Assert.DoesNotContain("secret", $"{Assert.Throws<ClusterException>(() => Replay<Item>(database))}", StringComparison.Ordinal);

    [LongestFact]
    public async Task InvalidatedSlot_IsAGap()
    {
        await using var run = await StartAsync(Plain);
        await StopAsync(run);
        await ExecuteAsync("ALTER SYSTEM SET max_slot_wal_keep_size = 0");
        await Eventually.GivesAsync(
            async () =>
            {
                await RunAsync("SELECT pg_reload_conf(); UPDATE # SET n = n + 1; SELECT pg_switch_wal(); CHECKPOINT");
                return await QueryAsync($"SELECT wal_status FROM pg_replication_slots WHERE slot_name = '{SlotOf(run)}'");
            },
            status => status is ["lost"]);
        await ExecuteAsync("ALTER SYSTEM RESET max_slot_wal_keep_size");
        await ExecuteAsync("SELECT pg_reload_conf()");

        await AssertGapAsync(run, "invalidated");
    }

    [LongestTheory]
    [InlineData("ALTER TABLE # REPLICA IDENTITY DEFAULT", "REPLICA IDENTITY FULL")]
    [InlineData("ALTER TABLE # DROP CONSTRAINT #_pkey", "no primary key")]
    [InlineData("ALTER TABLE # SET UNLOGGED", "SET LOGGED")]
    [InlineData("CREATE TABLE #_child () INHERITS (#)", "inherits")]
    [InlineData("ALTER TABLE # RENAME TO #_base; CREATE VIEW # AS TABLE #_base", "is a view")]
    public async Task Table_ThatTheLogCannotDescribe_IsRefused(string statement, string reason)
    {
        await RunAsync(Plain + statement);
        await using var run = Replay<Item>();

        Assert.Contains(reason, (await Assert.ThrowsAsync<ClusterException>(run.CatchUpAsync)).Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task MissingPrivileges_AreNamed_WithStatementsThatGrantThem()
    {
        await RunAsync($"{Plain} CREATE ROLE # LOGIN");
        await using var run = Replay<Item>(As(_table));
        foreach (var statement in (string[])["ALTER ROLE", "GRANT SELECT", "DROP PUBLICATION"])
        {
            var message = (await Assert.ThrowsAsync<ClusterException>(run.CatchUpAsync)).Message;
            await run.StopAsync();
            await RunAsync(message[message.IndexOf(statement, StringComparison.Ordinal)..].TrimEnd('.'));
        }

        await AssertEqualsTableAsync(run);
        await new ChangeSlot(As(_table), SlotOf(run), TimeProvider.System).DropAsync(TestContext.Current.CancellationToken);
    }

    [LongestFact]
    public async Task Server_WithoutLogicalLog_IsRefused()
    {
        await using var plain = await PostgresServer.TryStartAsync();
        await using var run = Replay<Item>($"{plain!.ConnectionString};Database=postgres");

        Assert.Contains("wal_level", (await Assert.ThrowsAsync<ClusterException>(run.CatchUpAsync)).Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Server_ThatIsKilled_RepeatsNoChange()
    {
        await using var run = await StartAsync(Plain);
        await RunAsync("UPDATE # SET n = 2");
        await run.ReadSomeAsync();
        run.Commit();
        await RunAsync("UPDATE # SET n = 3");

        await Server.KillAsync();
        await Server.RestartAsync();
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => run.ReadUntilAsync(() => false));
        await run.Abandon().DisposeAsync();

        await AssertEqualsTableAsync(run);
        Assert.Equal([1, 2, 3], run.Changes.Select(change => change.After!.N));
    }

    private static string SlotOf(ChangeReplay<Item> run) => ChangeSlot.NameOf(run.Plan, run.Plan.Pieces[0]);

    /// <summary>The key's collation differs from byte order, and updates move rows across the snapshot's last key.</summary>
    private async Task WriteAndCrashAsync(int seed)
    {
        const string Name = "substr('aBcDéF', 1 + floor(random() * 6)::int, 1)";
        await RunAsync($"""
            CREATE TABLE # (id serial UNIQUE, name text COLLATE "en-x-icu", n int, PRIMARY KEY (name, id)); {Full}
            INSERT INTO # (name, n) SELECT {Name}, 0 FROM generate_series(1, 17000)
            """);
        using var done = new CancellationTokenSource();
        var writers = Task.WhenAll(Enumerable.Range(0, 2).Select(async writer =>
        {
            for (var random = new Random((seed * 2) + writer); !done.IsCancellationRequested;)
            {
                string Some() => $"WHERE id % 2 = {writer} AND id IN (SELECT {random.Next(17_000)} + generate_series(0, 20))";
                await RunAsync($"UPDATE # SET name = {Name}, n = n + 1 {Some()}; SELECT pg_sleep(0.02); DELETE FROM # {Some()}; "
                    + $"INSERT INTO # (name, n) SELECT {Name}, 0 FROM generate_series(1, 9); {(random.Next(5) == 0 ? "ROLLBACK" : "")}");
            }
        }));
        await using var run = Replay<Item>();
        try
        {
            var (random, interrupted) = (new Random(seed), 0);
            for (var afterCopy = 0; afterCopy < 3;)
            {
                var before = run.Rows.Count;
                await run.ReadSomeAsync();
                await run.ReadUntilAsync(() => LogPosition.Parse(run.Reader!.Position).IsCopied || run.Rows.Count > before + 1000
                    || interrupted is 1 or 3);
                _ = LogPosition.Parse(run.Reader!.Position).IsCopied ? afterCopy++ : interrupted++;
                run.Commit();
                await (random.Next(2) == 0 ? run.ReadSomeAsync() : Task.CompletedTask);
                await run.Abandon().DisposeAsync();
            }

            Assert.InRange(interrupted, 3, int.MaxValue);
        }
        finally
        {
            await done.CancelAsync();
            await writers;
        }

        await AssertEqualsTableAsync(run);
        Assert.DoesNotContain(run.Changes, change => change.Kind == ChangeKind.Clear);
    }

    private async Task AssertGapAsync(ChangeReplay<Item> run, string reason, bool thenWrites = true)
    {
        var gap = await run.ReadToBadAsync();
        Assert.Contains(reason, gap.Error, StringComparison.Ordinal);
        await run.StopAsync();
        Assert.Equal(gap, await run.ReadToBadAsync());
        Assert.True(run.Reader!.NeedsSkip);

        run.Reader.PassBad();
        await run.CatchUpAsync();
        await RunAsync(thenWrites ? "INSERT INTO # VALUES (12, NULL, 0)" : "");
        await AssertEqualsTableAsync(run);
    }

    private async Task AssertEqualsTableAsync(ChangeReplay<Item> run)
    {
        await ReadToEndAsync(run);
        Assert.Equal(
            await QueryAsync($"SELECT concat(id, ' ', name, ' ', n) FROM {_table} ORDER BY id"),
            run.Rows.OrderBy(row => row.Id).Select(row => $"{row.Id} {row.Name} {row.N}"));
    }

    private async Task<ulong> ReadToEndAsync(ChangeReplay<Item> run)
    {
        var end = await LsnAsync("SELECT pg_current_wal_flush_lsn()::text");
        await run.ReadUntilAsync(() => LogPosition.Parse(run.Reader!.Position) is { IsCopied: true } at && at.Lsn >= end);
        return end;
    }

    private async Task StopAsync(ChangeReplay<Item> run)
    {
        await run.StopAsync();
        await Eventually.GivesAsync(() => QueryAsync("SELECT slot_name FROM pg_replication_slots WHERE active"), held => held.Count == 0);
    }

    private Task<ulong> ConfirmsAsync(ChangeReplay<Item> run, ulong lsn) =>
        Eventually.GivesAsync(() => ConfirmedAsync(run), at => at >= lsn);

    private Task<ulong> ConfirmedAsync(ChangeReplay<Item> run) =>
        LsnAsync($"SELECT confirmed_flush_lsn::text FROM pg_replication_slots WHERE slot_name = '{SlotOf(run)}'");

    private async Task<ulong> LsnAsync(string query) => (ulong)NpgsqlLogSequenceNumber.Parse((await QueryAsync(query))[0]);

    private async Task<ChangeReplay<Item>> StartAsync(string statements)
    {
        await RunAsync(statements);
        var run = Replay<Item>();
        await run.CatchUpAsync();
        return run;
    }

    private ChangeReplay<T> Replay<T>(string database = "shop", StreamPlan? plan = null) =>
        new(new PostgresChangeSource<T>(new(database, _table), Configuration, TimeProvider.System), plan);

    private Task RunAsync(string statements) => ExecuteAsync($"BEGIN; {statements.Replace("#", _table, StringComparison.Ordinal)}; COMMIT");

    private sealed record Item(int Id, string? Name, int N);

    private sealed record LooseItem(int Id, string? Name, int? N);

    private sealed record Typed(
        string Code, DayOfWeek WeekDay, decimal Price, double Ratio, DateTime At, TimeSpan Span, byte[] Bytes, string?[] Tags, string Doc,
        bool IsLate)
    {
        public bool Equals(Typed? other) => JsonSerializer.Serialize(this) == JsonSerializer.Serialize(other);

        public override int GetHashCode() => At.GetHashCode();
    }
}
