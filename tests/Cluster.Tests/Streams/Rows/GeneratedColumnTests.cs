using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Copies and queries have the generated columns of their sources, which most versions of PostgreSQL do not log.</summary>
[Collection(nameof(StreamSilos))]
public sealed class GeneratedColumnTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const string Posts = """
        CREATE TABLE # (id int PRIMARY KEY, title text, body text, price numeric(8, 3),
          gross numeric(8, 2) GENERATED ALWAYS AS (price * 1.19) STORED, size int GENERATED ALWAYS AS (length(body)) STORED,
          digest text GENERATED ALWAYS AS (md5(title || body)) STORED, due date GENERATED ALWAYS AS (date '2020-01-01' + id) STORED,
          fixed int GENERATED ALWAYS AS (7) STORED);
        ALTER TABLE # ALTER body SET STORAGE EXTERNAL;
        INSERT INTO # SELECT i, 'title', repeat('x', 9000 + i), i * 1.001 FROM generate_series(1, 4) i
        """;

    /// <summary>The log lacks the body of each updated row, and the table no longer has the key 2 when its first change is read.</summary>
    private const string Changes = """
        INSERT INTO # VALUES (5, 'it''s', 'short', 9.999), (6, NULL, NULL, NULL); UPDATE # SET title = 'new', price = 6 WHERE id <= 3;
        UPDATE # SET id = 20 WHERE id = 2; DELETE FROM # WHERE id = 3; UPDATE # SET body = repeat('y', 8000) WHERE id = 4;
        UPDATE # SET title = 'again' WHERE id = 4
        """;

    private string Table => $"t{Name}";

    [LongestFact]
    public async Task Copy_HasTheValuesOfItsSource_WithoutANewSnapshot()
    {
        await RunAsync(Posts);
        await ExecuteAsync("""
            CREATE TABLE coded (n int, code text GENERATED ALWAYS AS ('c' || n::text) STORED PRIMARY KEY);
            CREATE TABLE unkeyed (n int, twice int GENERATED ALWAYS AS (2 * n) STORED);
            ALTER TABLE coded REPLICA IDENTITY FULL; ALTER TABLE unkeyed REPLICA IDENTITY FULL;
            CREATE TABLE parted (id int PRIMARY KEY, origin bigint GENERATED ALWAYS AS (tableoid::bigint + id) STORED)
              PARTITION BY RANGE (id);
            CREATE TABLE parted_all PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (0);
            INSERT INTO coded VALUES (1), (2); INSERT INTO unkeyed VALUES (1), (1), (2)
            """);
        string[] tables = [Table, "coded", "unkeyed", "parted"];
        await MirrorAsync(tables);
        var catalog = Silos.Silos[0].Services.GetRequiredService<TableCatalog>();
        var first = Assert.Single(await FilesAsync());

        await RunAsync(Changes);
        await ExecuteAsync("""
            UPDATE coded SET n = 3 WHERE n = 1; DELETE FROM coded WHERE n = 2; INSERT INTO parted VALUES (1);
            DELETE FROM unkeyed WHERE ctid = '(0,1)'; UPDATE unkeyed SET n = 3 WHERE n = 2
            """);

        foreach (var table in tables)
            await FollowsAsync(table);

        // A snapshot would also have replaced the file of a row that has not changed.
        Assert.Contains(first, await FilesAsync());

        async Task<IEnumerable<string>> FilesAsync() => (await catalog.ReadAsync("parted", null, Token)).Files.Select(file => file.Path);
    }

    [LongestFact]
    public async Task Query_HasTheValuesOfItsSource_WithoutSelectingTheirInputs()
    {
        await RunAsync(Posts);
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE {Table}_seen KEY (id) AS "
            + $"SELECT * EXCLUDE (title, body, price) FROM follow_postgres('shop', '{Table}')");
        await IsEqualAsync();

        await RunAsync(Changes);

        await IsEqualAsync();

        Task IsEqualAsync()
        {
            var query = $"SELECT concat_ws(' ', id, gross, size, digest, due, fixed) FROM {Table}";
            return EqualsPostgresAsync(query, $"{query}_seen");
        }
    }

    [LongestTheory]
    [InlineData("MIRROR follow_postgres('shop', '#')")]
    [InlineData("INTO TABLE # KEY (id) AS SELECT id, title || '' AS title, body, digest FROM follow_postgres('shop', '#')")]
    public async Task Value_WhoseLargeInputHasChangedSince_IsNotShown(string stream)
    {
        var isLogged = await QueryAsync("SELECT (current_setting('server_version_num')::int >= 180000)::text") is ["true"];
        Assert.SkipWhen(isLogged, "PostgreSQL 18 logs stored generated columns.");
        await RunAsync("""
            CREATE FUNCTION #_md5(title text, body text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS
              $$ BEGIN IF title = 'wait' THEN PERFORM pg_advisory_xact_lock_shared(7); END IF; RETURN md5(title || body); END $$;
            CREATE TABLE # (id int PRIMARY KEY, title text, body text, digest text GENERATED ALWAYS AS (#_md5(title, body)) STORED);
            ALTER TABLE # ALTER body SET STORAGE EXTERNAL; INSERT INTO # VALUES (0, 'old', repeat('x', 9000))
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} {stream.Replace("#", Table, StringComparison.Ordinal)}");
        var query = $"SELECT title || ' ' || (digest = md5(title || body)) FROM {Table} WHERE id = 0";
        await Sql.BecomesAsync(query, "old true");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");

        // The first batch ends before the last transaction, at which the stream then waits.
        await RunAsync("UPDATE # SET title = 'new'; INSERT INTO # SELECT i, '', '' FROM generate_series(1, 8000) i");
        await RunAsync("INSERT INTO # VALUES (-1, 'wait', ''); UPDATE # SET body = repeat('y', 9000) WHERE id = 0");
        await using var gate = await OpenAsync();
        await ExecuteAsync(gate, "SELECT pg_advisory_lock(7)");
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        var read = await StatusAsync(status => status.Events > 8000);
        await StatusAsync(status => status.Epoch > read.Epoch + 1);
        Assert.Equal("old true", await Sql.TextAsync(query));

        await ExecuteAsync(gate, "SELECT pg_advisory_unlock(7)");
        await Sql.BecomesAsync(query, "new true");
        await RunAsync("UPDATE # SET title = 'last' WHERE id = 0");
        await Sql.BecomesAsync(query, "last true");
    }

    [LongestFact]
    public async Task Value_WhoseLargeInputWasChangedWithoutAFlush_IsNotShown()
    {
        await using var lazy = await PostgresServer.TryStartAsync("wal_level=logical", "autovacuum=off");
        Silos.Connect("lazy", $"{lazy!.ConnectionString};Database=postgres");
        await using var source = new NpgsqlConnection($"{lazy.ConnectionString};Database=postgres;Pooling=false");
        await source.OpenAsync(Token);
        await ExecuteAsync(source, $"""
            CREATE TABLE {Table} (id int PRIMARY KEY, title text, body text, digest text GENERATED ALWAYS AS (md5(title || body)) STORED);
            ALTER TABLE {Table} ALTER body SET STORAGE EXTERNAL; INSERT INTO {Table} VALUES (0, 'old', repeat('x', 9000))
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('lazy', '{Table}')");
        var query = $"SELECT title || ' ' || (digest = md5(title || body)) FROM {Table}";
        await Sql.BecomesAsync(query, "old true");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");

        await using var writer = new NpgsqlCommand("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'", source);
        await lazy.PauseSessionAsync($"{await writer.ExecuteScalarAsync(Token)}", async () =>
        {
            await ExecuteAsync(source, $"UPDATE {Table} SET title = 'new'");
            await ExecuteAsync(source, $"SET synchronous_commit = off; UPDATE {Table} SET body = repeat('y', 9000)");
            await Sql.RunAsync($"ALTER STREAM {Name} START");

            Assert.Equal("new true", await Eventually.GivesAsync(() => Sql.TextAsync(query), row => row != "old true"));
        });
        await Sql.RunAsync($"DROP STREAM {Name}");
    }

    [LongestFact]
    public async Task Copy_FollowsMigrationsOfGeneratedColumns()
    {
        await RunAsync("CREATE TABLE # (id int PRIMARY KEY, n int); INSERT INTO # VALUES (1, 1), (2, 0)");
        await MirrorAsync(Table);
        string[] migrations =
        [
            "UPDATE # SET n = 0; UPDATE # SET n = id; ALTER TABLE # ADD part int GENERATED ALWAYS AS (100 / n) STORED",
            "UPDATE # SET n = n + 1; ALTER TABLE # RENAME n TO m; ALTER TABLE # RENAME part TO share; INSERT INTO # VALUES (3, 4)",
            "ALTER TABLE # DROP share, ADD share int GENERATED ALWAYS AS (m * 2) STORED; INSERT INTO # VALUES (4, 5)",
            "UPDATE # SET m = m + 1; ALTER TABLE # ALTER share DROP EXPRESSION; UPDATE # SET m = 9 WHERE id = 1",
            "ALTER TABLE # ADD next int GENERATED ALWAYS AS (m + 1) STORED",
            "UPDATE # SET m = m + 1; ALTER TABLE # DROP next; INSERT INTO # VALUES (5, 6)",
        ];
        foreach (var migration in migrations)
        {
            await RunAsync(migration);
            await FollowsAsync(Table);
        }
    }

    [LongFact]
    public async Task VirtualColumns_AreCopied_ThroughChangesOfTheirExpressions()
    {
        await RequireVersionAsync(18);
        await RunAsync("CREATE TABLE # (id int PRIMARY KEY, hours int GENERATED ALWAYS AS (id / 60)); INSERT INTO # VALUES (61)");
        await MirrorAsync(Table);
        string[] changes =
        [
            "INSERT INTO # VALUES (3000)", "ALTER TABLE # ADD days int GENERATED ALWAYS AS (id / 1440); UPDATE # SET id = id + 120",
            "ALTER TABLE # DROP hours, ADD hours int GENERATED ALWAYS AS (6000 / id)",

            // The expression fails for a row that no longer exists.
            "INSERT INTO # VALUES (0), (5); DELETE FROM # WHERE id = 0",
        ];
        foreach (var change in changes)
        {
            await RunAsync(change);
            await FollowsAsync(Table);
        }
    }

    [LongFact]
    public async Task Column_GeneratedFromOneThatIsLeftOut_StaysOut()
    {
        await RunAsync("""
            CREATE TABLE # (id int PRIMARY KEY, ssn text, digits text GENERATED ALWAYS AS (right(ssn, 4)) STORED,
              twice int GENERATED ALWAYS AS (2 * id) STORED);
            INSERT INTO # VALUES (1, 'hidden')
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', '{Table}', exclude = ['ssn'])");
        await FollowsAsync(Table, $"(SELECT id, twice FROM {Table}) t");

        await RunAsync("ALTER TABLE # ALTER digits DROP EXPRESSION; INSERT INTO # VALUES (2, 'hidden', 'dden')");

        await FollowsAsync(Table, $"(SELECT id, twice FROM {Table}) t");
        await StatusAsync(status => status.Copies is [{ Message: "It leaves out ssn, digits." }]);
    }

    [LongFact]
    public async Task Copy_OfAnEarlierRelease_TakesASnapshotWithTheColumns()
    {
        await RunAsync("CREATE TABLE # (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED)");
        await using var connection = await OpenAsync();
        var table = await ReplicatedTable.FindAsync(connection, Table, null, RowIdentity.Key, Token);
        var plan = new MirrorPlan(new StreamPlan(Name, "", null), new("shop", [new(Table, [], null)]), new([Table]), false);
        var events = new MirrorEvents(plan, new LogPosition());
        var shape = SourceShape.Of(table, null, null).WithoutGenerated;
        events.Add(new(Table, [Table], CopyPhase.Following) { Id = table.Relations[0].Id, Shape = shape });

        await new MirrorCatalog(events, TimeProvider.System).RefreshAsync(connection, Token);

        Assert.True(events.Tables[0].NeedsSnapshot);
        Assert.Equal(["id", "twice"], events.Tables[0].Shape!.Columns.Select(column => column.Name));
    }

    private Task RunAsync(string statements) => ExecuteAsync(statements.Replace("#", Table, StringComparison.Ordinal));
}
