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
            CREATE TABLE staff (id int PRIMARY KEY, password text, name varchar(20), pay numeric(6, 2), score real, born date);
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
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await FollowsAsync("staff", "people");
        await FollowsAsync("payment");

        var status = await StatusAsync(status => status.Copies.Any(copy => copy.Source == "people"));
        Assert.InRange(status.Events, 2 * Rows, (3 * Rows) - 1);
        Assert.Contains(status.Warnings, warning => warning.Contains("renamed from staff", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task OtherMigrations_StopOnlyTheirTables_WhichKeepTheirRowsAndWarn()
    {
        (string Table, string Migration, string Words)[] cases =
        [
            ("narrowed", "ALTER TABLE # ALTER n TYPE smallint", "column n of narrowed"),
            ("recomputed", "ALTER TABLE # ALTER n TYPE bigint USING n * 2", "column n of recomputed"),
            ("tokens", "ALTER TABLE # ADD token uuid DEFAULT gen_random_uuid()", "column token was added to tokens"),
            ("rekeyed", "ALTER TABLE # DROP CONSTRAINT #_pkey, ADD PRIMARY KEY (n)", "key of rekeyed was (id), and is now (n)"),
            ("odd", "ALTER TABLE # ADD valid date; UPDATE # SET valid = 'infinity' WHERE id = 1", "column valid"),
        ];
        string[] tables = [.. cases.Select(one => one.Table), "calm"];
        await ExecuteAsync(string.Concat(
            tables.Select(table => $"CREATE TABLE {table} (id int PRIMARY KEY, n int); INSERT INTO {table} VALUES (1, 1), (2, 2);")));
        await MirrorAsync(tables);

        await ExecuteAsync(string.Join(';', cases.Select(one => one.Migration.Replace("#", one.Table, StringComparison.Ordinal))));
        foreach (var (table, _, words) in cases)
            await WarnsAsync(table, words);

        await ExecuteAsync(string.Concat(tables.Select(table => $"INSERT INTO {table} VALUES (3, 3);")));
        await FollowsAsync("calm");
        var status = await StatusAsync(status => status.Copies.Count(copy => copy.State == TableCopyState.Stopped) == cases.Length);
        Assert.True(status.IsProblemOfCopies);
        Assert.Equal("1,1; 2,2", await Sql.TextAsync("FROM narrowed"));

        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'odd', types = {{valid: 'VARCHAR'}})");
        await Sql.RunAsync($"ALTER STREAM {Name} REFRESH narrowed, recomputed");
        await FollowsAsync("narrowed");
        await FollowsAsync("odd");
        await SkipAsync("tokens");
        foreach (var table in tables)
            await FollowsAsync(table);
    }

    [LongFact]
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
    public async Task Copies_UnderRandomMigrations_EqualTheirSources_OrSayWhyNot(int seed)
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
