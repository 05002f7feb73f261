using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Migrations of the tables that a mirror copies.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MigrationTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const int Rows = 500;

    [LongFact]
    public async Task RoutineMigrations_NeedNoPerson_AndNoSnapshot()
    {
        await ExecuteAsync($"""
            CREATE TABLE staff (id int PRIMARY KEY, password text, name varchar(20), pay numeric(6, 2), score real, born date, rank int);
            INSERT INTO staff SELECT i, 'secret', 'n' || i, i / 4.0, 0.5, date '2000-01-01' + i FROM generate_series(1, {Rows}) i;
            CREATE TABLE payment (id int, day date, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
            CREATE TABLE january PARTITION OF payment FOR VALUES FROM ('2026-01-01') TO ('2026-02-01');
            CREATE TABLE february PARTITION OF payment FOR VALUES FROM ('2026-02-01') TO ('2026-03-01');
            INSERT INTO payment SELECT i, date '2026-01-01' + i % 59 FROM generate_series(1, {Rows}) i
            """);
        await MirrorAsync("staff", "payment");

        await ExecuteAsync("UPDATE staff SET pay = 1 WHERE id = 1; ALTER TABLE staff DROP password; DELETE FROM staff WHERE id = 2");
        await ExecuteAsync("DROP TABLE january");
        await FollowsAsync("staff");
        await ExecuteAsync("""
            ALTER TABLE staff RENAME name TO full_name; ALTER TABLE staff ALTER full_name TYPE text, ALTER id TYPE bigint,
                ALTER pay TYPE numeric(12, 3), ALTER score TYPE float8, ALTER born TYPE timestamp;
            INSERT INTO staff VALUES (5000000000, 'new', 0.001, 0.1, '2020-02-02 02:02:02')
            """);
        await FollowsAsync("staff");

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await ExecuteAsync("UPDATE staff SET pay = 3 WHERE id = 3; ALTER TABLE staff RENAME pay TO wage");
        await ExecuteAsync("ALTER TABLE staff RENAME TO people");
        await ExecuteAsync("UPDATE people SET wage = 4 WHERE id = 4; ALTER TABLE payment ADD tip int DEFAULT 1");
        await ExecuteAsync("UPDATE people SET rank = 7 WHERE id = 5; ALTER TABLE people ALTER rank TYPE float8");
        await ExecuteAsync("UPDATE people SET rank = 0.5 WHERE id IN (5, 6)");
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await FollowsAsync("staff", "people");
        await FollowsAsync("payment");

        var status = await StatusAsync(status => status.Copies.Any(copy => copy.Source == "people"));
        Assert.InRange(status.Events, 2 * Rows, (3 * Rows) - 1);
        Assert.Contains(status.Warnings, warning => warning.Contains("renamed from staff", StringComparison.Ordinal));
    }

    [LongestFact]
    public async Task OtherMigrations_TakeANewSnapshot_WithoutAPerson()
    {
        (string Table, string Migration)[] cases =
        [
            ("narrowed", "ALTER TABLE # ALTER n TYPE smallint"),
            ("recomputed", "ALTER TABLE # ALTER n TYPE int USING n * 100"),
            ("tokens", "ALTER TABLE # ADD token text DEFAULT md5(random()::text)"),
            ("rekeyed", "ALTER TABLE # DROP CONSTRAINT #_pkey, ADD PRIMARY KEY (n)"),
            ("worded", "ALTER TABLE # ALTER n TYPE text USING CASE WHEN n = 1 THEN 'tap' ELSE 'none' END"),
        ];
        string[] tables = [.. cases.Select(one => one.Table)];
        await ExecuteAsync(string.Concat(
            tables.Select(table => $"CREATE TABLE {table} (id int PRIMARY KEY, n int); INSERT INTO {table} VALUES (1, 1), (2, 2);")));
        await MirrorAsync(tables);

        // An open transaction delays each snapshot.
        await using var writer = await OpenAsync();
        await ExecuteAsync(writer, "BEGIN; SELECT txid_current()");
        await ExecuteAsync(string.Join(';', cases.Select(one => one.Migration.Replace("#", one.Table, StringComparison.Ordinal))));
        await WarnsAsync("rekeyed", "until its new snapshot is complete. The key of rekeyed was (id), and is now (n).");
        Assert.Null((await StatusAsync(_ => true)).Problem);
        await ExecuteAsync(writer, "COMMIT");
        await ExecuteAsync(string.Concat(tables.Select(table => $"INSERT INTO {table} VALUES (3, 3);")));

        foreach (var table in tables)
            await FollowsAsync(table);

        await StatusAsync(status => status.Problem is null && status.Copies.All(copy => copy.State == TableCopyState.Following));
    }

    [LongFact]
    public async Task PlainNumeric_GetsThePlacesOfItsValues_AndStopsOnlyItsCopyAtOneThatNoDecimalHolds()
    {
        await ExecuteAsync("""
            CREATE TABLE rates (id int PRIMARY KEY, rate numeric); INSERT INTO rates VALUES (1, 0.5), (2, 100 / 3.0);
            CREATE TABLE calm (id int PRIMARY KEY)
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'rates'), follow_postgres('shop', 'calm')");
        await StatusAsync(status => status.Copies.Count(copy => copy.State == TableCopyState.Following) == 2);
        await ExecuteAsync("INSERT INTO rates VALUES (3, 1 / 3.0)");
        await FollowsAsync("rates", "(SELECT id, rate::numeric(38, 20) FROM rates) t");

        await ExecuteAsync("INSERT INTO rates VALUES (4, 1e20); INSERT INTO calm VALUES (1)");
        await WarnsAsync("rates", "cannot hold 100000000000000000000");
        await FollowsAsync("calm");
        Assert.True((await StatusAsync(status => status.HeldAt is not null)).IsProblemOfCopies);
    }

    [Fact]
    public void Budget_AllowsTenSnapshotsAtOnce_ThenSpacesThemByTheirSize_AndRenewsItself()
    {
        var (now, small, large) = (DateTimeOffset.UnixEpoch, default(SnapshotBudget), default(SnapshotBudget));
        for (var i = 0; i < 10; i++)
        {
            Assert.True(small.NextAt <= now && large.NextAt <= now);
            (small, large) = (small.Spend(0, now), large.Spend(30_000_000, now));
        }

        Assert.Equal((now.AddMinutes(1), now.AddHours(1)), (small.NextAt, large.NextAt));
        Assert.Equal(now.AddMinutes(2), small.Spend(0, small.NextAt).NextAt);
        Assert.Equal(default(SnapshotBudget).Spend(0, now.AddMinutes(10)), small.Spend(0, now.AddMinutes(10)));
    }

    [LongestFact]
    public async Task Copy_ThatHasUsedItsBudget_SaysSo_AndContinuesByItself()
    {
        // The server's estimate makes each snapshot cost two minutes.
        await ExecuteAsync("CREATE TABLE restless (id int PRIMARY KEY, n int) WITH (autovacuum_enabled = false)");
        await ExecuteAsync("INSERT INTO restless VALUES (1, 1); UPDATE pg_class SET reltuples = 1e6 WHERE relname = 'restless'");
        await MirrorAsync("restless");
        for (var i = 1; i <= SnapshotBudget.Snapshots; i++)
        {
            await FollowsAsync("restless");
            await ExecuteAsync($"""
                ALTER TABLE restless DROP CONSTRAINT restless_pkey, ADD PRIMARY KEY ({(i % 2 == 0 ? "id" : "n")});
                UPDATE restless SET n = n + 1; UPDATE pg_class SET reltuples = 1e6 WHERE relname = 'restless'
                """);
        }

        await StatusAsync(status => status.Problem?.Contains("has used its 10 snapshots", StringComparison.Ordinal) == true);
        await FollowsAsync("restless");
        await StatusAsync(status => status.Problem is null);
    }

    [LongestFact]
    public async Task Deployment_OfManyMigrationsOverManyTables_NeedsNoPerson()
    {
        var tables = Enumerable.Range(0, 56).Select(number => $"zoned{number}").ToList();
        await ForEachAsync("CREATE TABLE # (id int PRIMARY KEY, seen timestamp, n int); INSERT INTO # VALUES (1, '2020-02-02', 1)");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR {string.Join(", ", tables.Select(one => $"follow_postgres('shop', '{one}')"))}");
        await StatusAsync(status => status.Copies.Count(copy => copy.State == TableCopyState.Following) == tables.Count);

        await ForEachAsync("ALTER TABLE # ALTER seen TYPE timestamptz");
        for (var i = 2; i < 12; i++)
            await ForEachAsync($"ALTER TABLE # ALTER n TYPE int USING n + 1; INSERT INTO # VALUES ({i}, now(), {i})");

        foreach (var table in tables)
        {
            await FollowsAsync(
                $"(SELECT id, n, epoch_us(seen) AS us FROM {table})",
                $"(SELECT id, n, (extract(epoch FROM seen) * 1000000)::bigint AS us FROM {table}) t");
        }

        async Task ForEachAsync(string statement)
        {
            foreach (var table in tables)
                await ExecuteAsync(statement.Replace("#", table, StringComparison.Ordinal));
        }
    }

    [LongestFact]
    public async Task PartitionsWithoutPlainBounds_AndReplacedTables_AreCopiedAgainWithoutAPerson()
    {
        await ExecuteAsync("""
            CREATE TABLE hashed (id int PRIMARY KEY) PARTITION BY HASH (id);
            CREATE TABLE hashed0 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
            CREATE TABLE hashed1 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 1);
            CREATE TABLE listed (land text PRIMARY KEY) PARTITION BY LIST (land);
            CREATE TABLE listed0 PARTITION OF listed FOR VALUES IN ('d''or', 'a,b'); CREATE TABLE listed1 PARTITION OF listed DEFAULT;
            CREATE TABLE swapped (id int PRIMARY KEY);
            INSERT INTO hashed SELECT generate_series(1, 20); INSERT INTO listed VALUES ('d''or'), ('a,b'), ('a');
            INSERT INTO swapped VALUES (1)
            """);
        string[] tables = ["hashed", "listed", "swapped"];
        await MirrorAsync(tables);

        await ExecuteAsync("""
            DROP TABLE hashed0; ALTER TABLE listed DETACH PARTITION listed0; ALTER TABLE swapped RENAME TO retired;
            CREATE TABLE swapped (id text PRIMARY KEY, n int); INSERT INTO swapped VALUES ('x', 2)
            """);

        foreach (var table in tables)
            await FollowsAsync(table);
    }

    [LongestTheory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Copies_UnderRandomMigrations_EqualTheirSources_WithoutAPerson(int seed)
    {
        var shop = new MigratingShop(As("postgres"), seed);
        await shop.CreateAsync();
        var options = seed % 2 == 0 ? "WITH (deletion_vectors = true)" : "";
        await Sql.RunAsync($"CREATE STREAM {Name} {options} MIRROR follow_postgres('shop', '{shop.Schema}.*')");
        for (var round = 0; round < 15; round++)
        {
            // A stopped stream meets several migrations at once.
            if (round % 3 == 2)
                await Sql.RunAsync($"ALTER STREAM {Name} STOP");

            for (var i = 0; i < 1 + (round % 3 * 2); i++)
            {
                await shop.WriteAsync();
                await shop.MigrateAsync();
            }

            await shop.WriteAsync();
            if (round % 3 == 2)
                await Sql.RunAsync($"ALTER STREAM {Name} START");

            await shop.CheckAsync(Sql, Silos.Streams.Get(Name));
        }

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join('\n', shop.History));
    }
}
