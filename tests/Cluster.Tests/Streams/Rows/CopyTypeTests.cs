using Cluster.Silo;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.PgWire;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

/// <summary>The columns of copies and of <c>follow_postgres</c> keep their meaning, or their use is refused.</summary>
[Collection(nameof(StreamSilos))]
public sealed class CopyTypeTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const string Key = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

    [LongestFact]
    public async Task Copy_InTheDatabasePostgresql_AnswersAsItsSource()
    {
        var table = await CreateTicketsAsync();
        await MirrorAsync(table);
        await using var endpoint = new ClusterEndpoint(Sql);
        await using var source = await OpenAsync();
        var copy = await endpoint.ConnectAsync("postgresql");
        await AreEqualAsync(
            "SELECT * FROM # ORDER BY priority",
            $"SELECT count(*) FILTER (WHERE token = '{Key.ToUpperInvariant()}'), count(*) FILTER (WHERE token = '{Key}'::uuid) FROM #",
            "SELECT max(priority), max(took), avg(took), max(price), sum(price::numeric), sum(length(body)), count(DISTINCT email) FROM #",
            $"SELECT priority >= 'medium'::{table}_prio, took > '3 days', email = 'INFO@example.org' FROM # ORDER BY id",
            "SELECT id FROM # WHERE doc = '{\"k\":1}' ORDER BY id",
            "SELECT doc->>'k', doc->'k', doc @> '{\"k\":1}', 'a' = ANY(tags), tags @> '{a}', tags @> ARRAY['b'] FROM # ORDER BY id",
            "SELECT tag, count(*) FROM #, unnest(tags) tag GROUP BY 1 ORDER BY 1",
            "SELECT priority, count(*) FROM # GROUP BY ROLLUP (priority) ORDER BY 1",
            "SELECT lower(email), max(priority) FROM # GROUP BY email ORDER BY 2");
        Assert.Equal("2", await ClusterEndpoint.ReadAsync(
            copy, $"SELECT id FROM {table} WHERE email = $1::citext AND priority > $2", Text("INFO@example.org"), Text("low")));

        // A view keeps the type of a column that it shows, whichever database created it.
        await Sql.RunAsync($"CREATE VIEW {table}_plain AS SELECT id, priority AS level FROM {table}");
        await ExecuteAsync(copy, $"CREATE VIEW {table}_sorted AS SELECT max(priority) AS top FROM {table}");
        await ExecuteAsync($"ALTER TYPE {table}_prio ADD VALUE 'average' BEFORE 'medium'; ALTER TYPE {table}_prio ADD VALUE 'critical'");
        await ExecuteAsync($"UPDATE {table} SET priority = 'critical' WHERE id = 1");
        await ExecuteAsync($"INSERT INTO {table} (id, priority) VALUES (4, 'average')");
        await FollowsAsync(table);
        Assert.Equal("4; 3; 2; 1", await ClusterEndpoint.ReadAsync(copy, $"SELECT id FROM {table}_plain ORDER BY level"));
        Assert.Equal("critical", await ClusterEndpoint.ReadAsync(copy, $"SELECT top FROM {table}_sorted"));

        var unknown = await Assert.ThrowsAsync<PostgresException>(() => ExecuteAsync(copy, $"SELECT public.joined(email) FROM {table}"));
        Assert.StartsWith("The function public.joined does not exist.", unknown.MessageText, StringComparison.Ordinal);
        await Sql.RunAsync($"DROP VIEW {table}_plain");
        await Sql.RunAsync($"DROP VIEW {table}_sorted");

        async Task AreEqualAsync(params string[] queries)
        {
            foreach (var query in queries.Select(query => query.Replace("#", table, StringComparison.Ordinal)))
                Assert.Equal(await ClusterEndpoint.ReadAsync(source, query), await ClusterEndpoint.ReadAsync(copy, query));
        }

        static NpgsqlParameter Text(string value) => new() { Value = value };
    }

    [LongestFact]
    public async Task Copy_InDuckDbsSql_RefusesWhatItsTextWouldGetWrong()
    {
        var table = await CreateTicketsAsync();
        await MirrorAsync(table);
        (string Query, string Type)[] refused =
        [
            ("SELECT max(price) FROM #", "money"), ("FROM # ORDER BY took", "interval"), ("SELECT DISTINCT email FROM #", "citext"),
            ("SELECT max(p) FROM (SELECT any_value(priority) AS p FROM # GROUP BY id)", $"{table}_prio"),
            ("SELECT body::BLOB FROM #", "bytea"), ("FROM # WHERE doc = '{}'", "jsonb"), ("SELECT tags[1] FROM #", "text[]"),
            ("SUMMARIZE #", $"{table}_prio"), ("SELECT count(*) FROM # a NATURAL JOIN # b", "interval"),
            ("SELECT max(t) FROM # t", $"{table}_prio"),
        ];
        foreach (var (query, type) in refused)
        {
            var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query.Replace("#", table, StringComparison.Ordinal)));
            Assert.Contains($"has the type {type} in PostgreSQL", failure.Message, StringComparison.Ordinal);
        }

        Assert.Equal("high,1,10; low,1,9", await Sql.TextAsync(
            $"SELECT priority, count(email), max(hour(starts)) FROM {table} WHERE priority IN ('low', 'high') GROUP BY ALL"));
        Assert.Equal("10 days,2,UUID", await Sql.TextAsync(
            $"SELECT max(took::INTERVAL), max(doc->>'k'), typeof(any_value(token)) FROM {table} WHERE email::VARCHAR > 'A'"));
        Assert.Equal("VARCHAR", await Sql.TextAsync($"SELECT column_type FROM (DESCRIBE FROM {table}) WHERE column_name = 'price'"));
        var chain = $"WITH RECURSIVE r AS (SELECT id, took FROM {table} WHERE id = 1 UNION ALL SELECT t.id, t.took FROM r JOIN {table} t "
            + "ON t.id = r.id + 1) SELECT";
        Assert.Equal("10 days", await Sql.TextAsync($"{chain} took FROM r WHERE id = 3"));
        await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync($"{chain} max(took) FROM r"));

        // A table that is made from a copy keeps the types, unless a cast asks for the text.
        await Sql.RunAsync($"CREATE TABLE {table}_kept AS SELECT id, price AS cost, price::VARCHAR AS shown FROM {table}");
        var sorted = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync($"SELECT max(cost) FROM {table}_kept"));
        Assert.Contains("has the type money", sorted.Message, StringComparison.Ordinal);
        Assert.Equal("$9.50", await Sql.TextAsync($"SELECT max(shown) FROM {table}_kept"));

        // A former copy is the user's to change, and its columns still have their meaning.
        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RefusesAsync($"DELETE FROM {table} WHERE priority < 'medium'", $"{table}_prio");
        await Sql.RunAsync($"UPDATE {table} SET took = '1 day' WHERE priority = 'low'");
        Assert.Equal("1 day", await Sql.TextAsync($"SELECT took FROM {table} WHERE id = 1"));
    }

    [LongestFact]
    public async Task ContinuousQuery_RefusesWhatTheTextWouldGetWrong()
    {
        var table = await CreateTicketsAsync();
        var (create, from) = ($"CREATE STREAM {Name} AS SELECT", $"FROM follow_postgres('shop', '{table}')");
        await Sql.RefusesAsync($"{create} max(priority) AS top {from}", $"has the type {table}_prio");
        await Sql.RefusesAsync($"{create} email, count(*) AS n {from} GROUP BY 1", "has the type citext");
        await Sql.RefusesAsync($"{create} id {from} WHERE took > '3 days'", "has the type interval");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', '{table}')");
        await Sql.BecomesAsync($"SELECT count(*) FROM {table}", "3");
        await Sql.RefusesAsync($"CREATE STREAM other AS SELECT max(c.price) AS top {from} s JOIN {table} c USING (id)", "type money");
        await Sql.RunAsync($"DROP STREAM {Name}");

        await Sql.RunAsync($"""
            CREATE STREAM {Name} INTO TABLE {table}_sums KEY (token, priority) AS
            SELECT token, priority, count(*) AS n {from} WHERE priority <> 'medium' AND (doc->>'k') = '1' GROUP BY ALL
            """);
        await Sql.BecomesAsync($"SELECT typeof(token), priority, n FROM {table}_sums", "UUID,low,1");
    }

    [LongestFact]
    public async Task Result_OfAStreamOverPostgres_AnswersAsItsSource()
    {
        var table = await CreateTicketsAsync();
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE {table}_out KEY (id) AS "
            + $"SELECT id, priority, took, email, price FROM follow_postgres('shop', '{table}') WHERE id > 0");
        await Sql.BecomesAsync($"SELECT count(*) FROM {table}_out", "3");
        await Sql.BecomesAsync($"SELECT count(*) FROM {Name}", "3");

        await KeepTypesAsync(table, Name, $"stale.{Name}", $"{table}_out");
        await Sql.RefusesAsync($"CREATE STREAM other AS SELECT max(price) AS top FROM follow_view('{Name}')", "has the type money");
    }

    [LongestFact]
    public async Task Result_OfAStreamOverACopy_AnswersAsItsSource()
    {
        var table = await CreateTicketsAsync();
        await MirrorAsync(table);
        var (create, from) = ($"CREATE STREAM {table}_rows", $"FROM follow_table('{table}')");
        await Sql.RefusesAsync($"{create} AS SELECT max(priority) AS top {from}", $"has the type {table}_prio");
        await Sql.RefusesAsync($"{create} AS SELECT id {from} WHERE took > '3 days'", "has the type interval");
        await Sql.RunAsync($"CREATE TABLE {table}_costs AS SELECT price FROM {table}");
        await Sql.RefusesAsync($"{create} INTO TABLE {table}_costs AS SELECT took AS price {from}", "is money, but");

        await Sql.RunAsync($"{create} INTO TABLE {table}_out AS SELECT id, priority, took, email, price {from}");
        await Sql.RunAsync($"CREATE STREAM {table}_counts AS SELECT price, count(*) AS n {from} GROUP BY price");
        await Sql.BecomesAsync($"SELECT count(*) FROM {table}_out", "3");
        await Sql.BecomesAsync($"SELECT count(*) FROM {table}_rows", "3");

        await KeepTypesAsync(table, $"{table}_rows", $"{table}_out");
        await IsRefusedAsync($"SELECT max(price) FROM {table}_counts", "money");
        await Sql.RunAsync($"DROP STREAM {table}_rows");
        await Sql.RunAsync($"DROP STREAM {table}_counts");
    }

    [LongestFact]
    public async Task Statement_OnSeveralSilos_KeepsTheTypesOrIsRefused()
    {
        var table = await CreateTicketsAsync();
        await MirrorAsync(table);
        var options = Silos.Silos.Select(silo => silo.Services.GetRequiredService<IOptions<ClusterSqlOptions>>().Value).ToList();
        options.ForEach(one => one.SplitBytes = 0);
        try
        {
            await Sql.RunAsync($"CREATE TABLE {table}_twice AS FROM {table}");
            await Sql.RunAsync($"INSERT INTO {table}_twice FROM {table}");
            await Sql.RunAsync($"CREATE TABLE {table}_kept AS FROM {table}_twice");
            await KeepTypesAsync(table, $"{table}_kept");
            var inserted = await Sql.ExecuteAsync(SqlQuery.FromText($"INSERT INTO {table}_kept FROM {table}_twice"), Token);
            Assert.True(inserted.Plan!.Parts.Count > 1, inserted.Plan.Reason);
            await KeepTypesAsync(table, $"{table}_kept");

            // PostgreSQL refuses both. DuckDB would store the digits of the bytea as its bytes.
            await Sql.RunAsync($"CREATE TABLE {table}_bytes (body BLOB)");
            await Sql.RefusesAsync($"INSERT INTO {table}_bytes SELECT body FROM {table}_twice", "has the type bytea");
            var mixed = $"INSERT INTO {table}_kept (price) SELECT took FROM {table}_twice";
            await Sql.RefusesAsync(mixed, "has the type interval");
            await using var endpoint = new ClusterEndpoint(Sql);
            Assert.Equal("42804", (await Assert.ThrowsAsync<PostgresException>(
                async () => await ExecuteAsync(await endpoint.ConnectAsync("postgresql"), mixed))).SqlState);
        }
        finally
        {
            options.ForEach(one => one.SplitBytes = null);
        }
    }

    [LongestFact]
    public async Task ElementsOfAnArray_InAViewOrANewTable_KeepTheirType()
    {
        var table = await CreateTicketsAsync();
        await ExecuteAsync($"ALTER TABLE {table} ADD levels {table}_prio[] DEFAULT '{{medium,high,low}}'");
        await MirrorAsync(table);
        await using var endpoint = new ClusterEndpoint(Sql);
        await using var source = await OpenAsync();
        var copy = await endpoint.ConnectAsync("postgresql");
        string[] queries =
            ["SELECT unnest(levels) AS level FROM #", "SELECT level FROM #, unnest(levels) level", "SELECT levels[id] FROM #"];
        foreach (var (number, query) in queries.Index())
        {
            var (kind, name) = (number == 1 ? "TABLE" : "VIEW", $"{table}_{number}");
            var create = $"CREATE {kind} {name} (level) AS {query.Replace("#", table, StringComparison.Ordinal)}";
            await ExecuteAsync(source, create);
            await ExecuteAsync(copy, create);

            var extremes = $"SELECT min(level), max(level) FROM {name}";
            Assert.Equal(await ClusterEndpoint.ReadAsync(source, extremes), await ClusterEndpoint.ReadAsync(copy, extremes));
            await IsRefusedAsync(extremes, $"{table}_prio");
            await Sql.RunAsync($"DROP {kind} {name}");
        }

        var listed = await Assert.ThrowsAsync<PostgresException>(
            () => ExecuteAsync(copy, $"CREATE VIEW {table}_lists AS SELECT ARRAY[levels[1]] AS firsts FROM {table}"));
        Assert.Contains($"{table}_prio[]", listed.MessageText, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Copy_WithKeysOfSuchTypes_FollowsChanges()
    {
        await ExecuteAsync($"""
            CREATE TABLE spans (took interval, token uuid, starts time, note text, PRIMARY KEY (took, token, starts));
            ALTER TABLE spans ALTER note SET STORAGE EXTERNAL;
            CREATE TABLE heaps (doc jsonb, token uuid); ALTER TABLE heaps REPLICA IDENTITY FULL;
            INSERT INTO spans SELECT i * interval '1 day', '{Key}', '9:00:00.5', repeat('x', 9000) FROM generate_series(1, 3) i;
            INSERT INTO heaps VALUES ('1', '{Key}'), ('1', '{Key}'), ('2', NULL)
            """);
        await MirrorAsync("spans", "heaps");

        await ExecuteAsync("""
            UPDATE spans SET starts = '10:00' WHERE took = '2 days'; DELETE FROM spans WHERE took = '1 day';
            DELETE FROM heaps WHERE ctid = '(0,1)'; UPDATE heaps SET doc = '3' WHERE token IS NULL
            """);

        await FollowsAsync("spans");
        await FollowsAsync("heaps");
    }

    [LongFact]
    public async Task Copy_OfAnEarlierRelease_GetsItsTypes_AndKeepsItsFiles()
    {
        const string Types = "SELECT typeof(token), count(*) FROM untyped GROUP BY 1";
        await ExecuteAsync("CREATE TABLE untyped (token uuid PRIMARY KEY, took interval)");
        await using var connection = await OpenAsync();
        var table = await ReplicatedTable.FindAsync(connection, "untyped", null, RowIdentity.Key, Token);
        var shape = SourceShape.Of(table, null, null);
        var plan = new MirrorPlan(new StreamPlan(Name, "", null), new("shop", [new("untyped", [], null)]), new(["untyped"]), false);
        var (services, events) = (Silos.Silos[0].Services, new MirrorEvents(plan, new LogPosition()));
        await using var sink = ActivatorUtilities.CreateInstance<MirrorSink>(services, plan.Output, new StreamOutput(Name, 0));

        // Types 0.5.0 stored neither the source's types in its position, nor any in the table.
        events.Add(new("untyped", ["untyped"], CopyPhase.Following)
        {
            Id = table.Relations[0].Id,
            Shape = shape with { Columns = Array.ConvertAll(shape.Columns, column => column with { SourceType = null }) },
        });
        events.Clear(0, events.Tables[0]);
        events.AddRow(0, null, new TextRows(shape.Columns.Select(column => column.NewConversion())).TryEncode([Key, "1 day"], out _));
        await sink.PublishAsync(1, events.TakeBatch(null).Changes, Token);
        await services.GetRequiredService<KeyedTables>().PublishAsync("untyped", new("earlier", 1), RemoveTypesAsync, Token);
        Assert.Equal("VARCHAR,1", await Sql.TextAsync(Types));
        var files = await FilesAsync();

        await new MirrorCatalog(events, TimeProvider.System).RefreshAsync(connection, Token);
        await sink.PublishAsync(2, events.TakeBatch(null).Changes, Token);

        Assert.Equal("UUID,1", await Sql.TextAsync(Types));
        await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync("SELECT max(took) FROM untyped"));
        Assert.Equal(files, await FilesAsync());

        static Task RemoveTypesAsync(Silo.Sql.Statements.ChangeRun run)
        {
            run.Edit.Redefine(CopyHeading.WithTypes(run.Target.Table.Schema, []));
            return Task.CompletedTask;
        }

        async Task<string> FilesAsync() =>
            Assert.Single((await services.GetRequiredService<Silo.Tables.TableCatalog>().ReadAsync("untyped", null, Token)).Files).Path;
    }

    private Task<SqlTable> AskAsync(string query) => Sql.QueryAsync(SqlQuery.FromText(query), Token);

    private async Task IsRefusedAsync(string query, string type) => Assert.Contains(
        $"has the type {type} in", (await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(query))).Message, StringComparison.Ordinal);

    /// <summary>Compares tables and views that have the values of the tickets with PostgreSQL's table.</summary>
    private async Task KeepTypesAsync(string tickets, params string[] names)
    {
        const string Select = "SELECT max(priority), max(took), max(price), count(DISTINCT email) FROM";
        await using var endpoint = new ClusterEndpoint(Sql);
        await using var source = await OpenAsync();
        var (expected, copy) = (await ClusterEndpoint.ReadAsync(source, $"{Select} {tickets}"), await endpoint.ConnectAsync("postgresql"));
        foreach (var name in names)
        {
            Assert.Equal(expected, await ClusterEndpoint.ReadAsync(copy, $"{Select} {name}"));
            await IsRefusedAsync($"SELECT max(price) FROM {name}", "money");
        }
    }

    private async Task<string> CreateTicketsAsync()
    {
        var table = $"t{Name}";
        await ExecuteAsync($$"""
            CREATE EXTENSION IF NOT EXISTS citext; CREATE TYPE {{table}}_prio AS ENUM ('low', 'medium', 'high');
            CREATE TABLE {{table}} (
                id int PRIMARY KEY, priority {{table}}_prio, took interval, email citext, price money, body bytea, doc jsonb, tags text[],
                token uuid, starts time);
            INSERT INTO {{table}} VALUES
                (1, 'low', '2 days', 'Info@example.org', 9.5, 'abc', '{"k":1}', '{a,b}', '{{Key}}', '9:00'),
                (2, 'high', '09:00', 'info@example.org', 1200, 'abcd', '{"k":2}', '{b}', NULL, '10:00'),
                (3, 'medium', '10 days', 'sales@example.org', 80, '', '{"k":1.0}', '{}', NULL, NULL)
            """);
        return table;
    }
}
