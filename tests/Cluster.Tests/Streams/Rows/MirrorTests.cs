using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.TestKit;
using Cluster.Tests.Streams.Inputs;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares copies of tables with their sources.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MirrorTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongFact]
    public async Task Copies_UnderRandomTransactions_EqualTheirSources_AndKeepNoState()
    {
        const string Rows = "SELECT concat(id, ' ', customer, ' ', amount, ' ', md5(note)) FROM {0}orders "
            + "UNION ALL SELECT concat(id, ' ', city) FROM {0}customers";
        var shop = new ChangingShop(As("postgres"), seed: 1, queries: 0);
        await shop.CreateAsync();
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR {shop.Follow("orders")} AS my_orders, {shop.Follow("customers")} AS my_customers");
        for (var round = 0; round < 5; round++)
        {
            for (var i = 0; i < 4 * round; i++)
                await shop.ChangeAsync();

            await EqualsPostgresAsync(
                Rows.Replace("{0}", "shop1.", StringComparison.Ordinal), Rows.Replace("{0}", "my_", StringComparison.Ordinal));
        }

        Assert.Equal(0, (await StatusAsync(status => status.Stages.Count > 0)).Stages.Sum(stage => stage.Entries));
        await Sql.RefusesAsync($"CREATE STREAM again MIRROR {shop.Follow("orders")} AS my_orders", "would replace");
    }

    [LongFact]
    public async Task Copy_GetsAddedColumnsWithTheirDefaults_AndOtherTypesAfterANewSnapshot()
    {
        await ExecuteAsync("CREATE TABLE parts (name text, id int PRIMARY KEY); INSERT INTO parts VALUES ('a', 1), ('b', 2), ('c', 3)");
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE parts KEY (id) AS SELECT * FROM follow_postgres('shop', 'parts')");
        await Sql.BecomesAsync("FROM parts", "a,1; b,2; c,3");
        await ExecuteAsync("ALTER TABLE parts ADD size int");
        await Sql.BecomesAsync("FROM parts", "a,1,NULL; b,2,NULL; c,3,NULL");

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await ExecuteAsync("""
            UPDATE parts SET id = 10, size = 4 WHERE id = 1; DELETE FROM parts WHERE id = 2;
            ALTER TABLE parts ADD color text DEFAULT 'it''s "red"'; INSERT INTO parts VALUES ('d', 4, 1, NULL)
            """);
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await Sql.BecomesAsync("FROM parts", "a,10,4,it's \"red\"; c,3,NULL,it's \"red\"; d,4,1,NULL");

        await ExecuteAsync("ALTER TABLE parts ADD token uuid DEFAULT gen_random_uuid()");
        await StatusAsync(status => status.HeldAt is not null);
        await ExecuteAsync("ALTER TABLE parts DROP color, DROP token, ALTER size TYPE numeric(3, 1) USING size / 2.0");
        await SkipAsync("have changed");
        await Sql.BecomesAsync("FROM parts", "a,10,2.0; c,3,NULL; d,4,0.5");

        await Sql.RunAsync("DROP TABLE parts");
        await ExecuteAsync("DELETE FROM parts WHERE id = 3");
        await Sql.ReportsAsync("would lack the earlier rows");
    }

    [LongFact]
    public async Task Copy_OfNumericsThatAreWidened_KeepsEveryDigit_OrReportsAGap()
    {
        const string Rows = "SELECT concat(id, ' ', price::numeric(38, 9), ' ', total, ' ', rate::numeric(38, 12)) FROM prices";
        await ExecuteAsync("""
            CREATE TABLE prices (id numeric(2) PRIMARY KEY, price numeric(10, 2), total numeric(6, 2), rate numeric(20, 12));
            INSERT INTO prices VALUES (1, 1.25, 1, 0.5), (2, 2.5, 2, 0.25)
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'prices')");
        await EqualsPostgresAsync(Rows);

        await ExecuteAsync("ALTER TABLE prices ALTER price TYPE numeric; INSERT INTO prices VALUES (3, 0.004, 3, 1), (4, 1.239, 4, 1)");
        await EqualsPostgresAsync(Rows);

        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await ExecuteAsync("""
            DELETE FROM prices WHERE id = 2; ALTER TABLE prices ALTER total TYPE numeric(12, 2), ALTER id TYPE numeric(5);
            UPDATE prices SET id = 12345, total = 1234567.89 WHERE id = 1
            """);
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await EqualsPostgresAsync(Rows);

        await ExecuteAsync("ALTER TABLE prices ALTER rate TYPE numeric; DELETE FROM prices WHERE id = 3");
        await SkipAsync("rate of prices is now read as DECIMAL(38,9)");
        await EqualsPostgresAsync(Rows);
    }

    [LongFact]
    public async Task Copy_OfAddedColumns_HasTheirWholeDefaults()
    {
        await ExecuteAsync("CREATE TABLE plots (id int PRIMARY KEY); INSERT INTO plots VALUES (1)");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'plots')");
        await Sql.BecomesAsync("FROM plots", "1");

        await ExecuteAsync("""
            ALTER TABLE plots ADD area box DEFAULT '(1,1),(0,0)', ADD areas box[] DEFAULT '{(1,1),(0,0);(2,2),(1,1)}',
                ADD tags text[] DEFAULT '{"a,b",NULL}', ADD word text DEFAULT 'NULL', ADD blank text DEFAULT '', ADD absent text
            """);

        await EqualsPostgresAsync(
            "SELECT concat_ws('|', id, area, areas, tags, word, blank, absent) FROM plots",
            "SELECT concat_ws('|', *COLUMNS(*)) FROM plots");
    }

    [LongFact]
    public async Task Source_AtAPositionWithoutDigits_AnnouncesItsColumns_AndHasNoGap()
    {
        await ExecuteAsync("CREATE TABLE costs (id int PRIMARY KEY, cost numeric(6, 2)); INSERT INTO costs VALUES (1, 1)");
        var tables = new PostgresTables("shop", [new("costs", [], null)]);
        await using var run = new ChangeReplay<DatabaseRow>(new PostgresTextSource(tables, Configuration, TimeProvider.System));
        await run.CatchUpAsync();
        var at = LogPosition.Parse(run.Reader!.Position);
        await run.StopAsync();

        // The position as 0.4.0 stored it.
        run.Restore((at with { Mark = at.Mark! with { Decimals = null } }).Write());
        await run.ReadSomeAsync();
        await run.CatchUpAsync();
        await run.StopAsync();
        var slot = Assert.Single(await QueryAsync("SELECT slot_name FROM pg_replication_slots"));
        await ExecuteAsync($"DROP PUBLICATION {slot}; SELECT pg_terminate_backend(active_pid, 60000) FROM pg_replication_slots");
        await ExecuteAsync($"SELECT pg_drop_replication_slot('{slot}')");

        Assert.Equal([ChangeKind.Clear, ChangeKind.Insert, ChangeKind.Insert], run.Changes.Select(change => change.Kind));
        Assert.Contains("DECIMAL(6,2)", run.Changes[^1].After!.Layout, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("DECIMAL(6,2)", false)]
    [InlineData("DECIMAL(12,2)", false)]
    [InlineData("DECIMAL(38,9)", true)]
    public async Task Copy_OfAnEarlierRelease_GoesOn_UnlessItMayHaveRounded(string type, bool isRefused)
    {
        var services = Silos.Silos[0].Services;
        var old = new TableLayout([new("cost", "DECIMAL(6,2)", 1)], 1);
        var now = new TableLayout([new("cost", type, 1)], 1) { FollowsDigits = true };
        await services.GetRequiredService<KeyedTables>().CreateAsync($"t{Name}", MirrorSink.SchemaOf(old, []), false, Token);
        await using var sink =
            ActivatorUtilities.CreateInstance<MirrorSink>(services, new MirrorOutput([$"t{Name}"]), new StreamOutput(Name, 0));
        await sink.PublishAsync(1, [Heading(ChangeKind.Clear, old)], Token);

        var error = await Record.ExceptionAsync(() => sink.PublishAsync(2, [Heading(ChangeKind.Insert, now)], Token).AsTask());

        Assert.True(isRefused ? error?.Message.Contains("rounded", StringComparison.Ordinal) : error is null, $"{error}");
        if (!isRefused)
        {
            await sink.PublishAsync(3, [Heading(ChangeKind.Insert, now with { Columns = [new("cost", "DECIMAL(38,9)", 1)] })], Token);
            Assert.Equal("DECIMAL(38,9)", await Sql.TextAsync($"SELECT typeof(max(cost)) FROM t{Name}"));
        }

        static RowChange<DatabaseRow> Heading(ChangeKind kind, TableLayout layout) =>
            new(kind, null, new(0, [], JsonSerializer.Serialize(layout)));
    }

    [LongFact]
    public async Task Copy_OfManyTypes_HasTheSameValuesForDeltalake()
    {
        await Python.SkipWithoutAsync("deltalake");
        await ExecuteAsync("""
            CREATE TABLE "Typed Values" (
                day date, at timestamptz, id uuid, flag bool, exact numeric(38, 10), free numeric, ratio float8, small real, code char(4),
                doc jsonb, tags int[], bytes bytea, local timestamp, clock time, never date, PRIMARY KEY (id, at, day));
            INSERT INTO "Typed Values" VALUES (
                '2024-02-29', '2024-03-01 12:00:00.000001+02', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', false,
                -1234567890123456789012345678.0123456789, 0.10, 0.1::float8 + 0.2::float8, '-Infinity', 'ab', '{"a": [1]}',
                '{1,NULL}', '\x00ff',
                '0001-01-01', '23:59:59.5', 'infinity')
            """);
        await Sql.RunAsync(
            $"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'Typed Values', types = {{never: 'text'}}) AS typed_values");
        await Sql.BecomesAsync("SELECT flag FROM typed_values", "false");
        await ExecuteAsync("UPDATE \"Typed Values\" SET flag = true");
        await Sql.BecomesAsync("SELECT flag FROM typed_values", "true");

        var read = await Python.RunAsync(
            "import deltalake, json, os, sys; [row] = deltalake.DeltaTable(sys.argv[1]).to_pyarrow_table().to_pylist(); "
            + "print(json.dumps('|'.join(map(str, row.values()))), flush=True); os._exit(0)",
            FolderOf("typed_values"));
        Assert.Equal(
            "2024-02-29|2024-03-01 10:00:00.000001+00:00|a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11|True|"
                + "-1234567890123456789012345678.0123456789|"
            + "0.100000000|0.30000000000000004|-inf|ab|{\"a\": [1]}|{1,NULL}|\\x00ff|0001-01-01 00:00:00|23:59:59.5|infinity",
            read.GetString());
    }

    [LongFact]
    public async Task Transaction_OverSeveralEpochs_AppearsWhole()
    {
        const string Rows = "SELECT concat(id, ' ', n, ' ', md5(note)) FROM debits UNION ALL SELECT concat(id) FROM credits";
        await ExecuteAsync("""
            CREATE TABLE debits (id int PRIMARY KEY, n numeric(5), note text); ALTER TABLE debits ALTER note SET STORAGE EXTERNAL;
            CREATE TABLE credits (id int PRIMARY KEY); INSERT INTO debits VALUES (1, 1), (2, 2); INSERT INTO credits VALUES (1)
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'debits'), follow_postgres('shop', 'credits')");
        await EqualsPostgresAsync(Rows);
        var before = await Sql.TextAsync(Rows);

        // The bad row stops the stream in the middle.
        await ExecuteAsync("""
            TRUNCATE credits; INSERT INTO credits VALUES (7); UPDATE debits SET note = repeat('x', 9000) WHERE id = 1;
            INSERT INTO debits VALUES (3, 'NaN'); DELETE FROM debits WHERE id = 3; UPDATE debits SET id = 4 WHERE id = 1
            """);
        var held = await StatusAsync(status => status is { HeldAt: not null, Progress: not null });
        await StatusAsync(status => status.Epoch > held.Epoch);
        Assert.Equal(before, await Sql.TextAsync(Rows));

        await SkipAsync("NaN");
        await EqualsPostgresAsync(Rows);
    }

    [LongFact]
    public async Task Transaction_OverSeveralEpochs_OutlastsAnotherEnginesVacuum()
    {
        await Python.SkipWithoutAsync("deltalake");
        await ExecuteAsync("CREATE TABLE loans (id int PRIMARY KEY, n numeric(5)); INSERT INTO loans VALUES (1, 1)");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'loans')");
        await Sql.BecomesAsync("FROM loans", "1,1");
        await ExecuteAsync("INSERT INTO loans VALUES (2, 2), (3, 'NaN'), (4, 4)");
        var catalog = Silos.Silos[0].Services.GetRequiredService<TableCatalog>();
        await Eventually.GivesAsync(() => catalog.ReadAsync("loans", null, Token), StagedFiles.ExistIn);

        foreach (var file in Directory.GetFiles(FolderOf("loans"), "*.parquet"))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(-1));

        await Python.RunAsync(
            "import deltalake, os, sys; deltalake.DeltaTable(sys.argv[1]).vacuum(dry_run=False, full=True); "
            + "print(0, flush=True); os._exit(0)",
            FolderOf("loans"));
        await SkipAsync("NaN");

        await Sql.BecomesAsync("FROM loans", "1,1; 2,2; 4,4");
        Assert.Equal(TimeSpan.FromMinutes(10), Retention.OfFiles((await catalog.ReadAsync("loans", null, Token)).State));
    }

    [LongFact]
    public async Task Snapshot_InterruptedInItsSecondTable_ContinuesWithTheChangesOfAll()
    {
        string[] tables = ["early", "middle", "late"];
        await EachAsync(table =>
            $"CREATE TABLE {table} (id int PRIMARY KEY, n numeric(5)); INSERT INTO {table} SELECT i, i FROM generate_series(1, 9) i");
        await ExecuteAsync("UPDATE middle SET n = 'NaN' WHERE id = 5");
        await Sql.RunAsync(
            $"CREATE STREAM {Name} MIRROR {string.Join(", ", tables.Select(table => $"follow_postgres('shop', '{table}')"))}");
        await StatusAsync(status => status.Progress?.Contains("middle: 13 of", StringComparison.Ordinal) == true);

        await EachAsync(table => $"DELETE FROM {table} WHERE id IN (3, 5); UPDATE {table} SET id = 20 - 3 * id WHERE id IN (2, 8)");
        await EqualsPostgresAsync(string.Join(" UNION ALL ", tables.Select(table => $"SELECT concat('{table}', id, ' ', n) FROM {table}")));

        Task EachAsync(Func<string, string> statement) => ExecuteAsync(string.Join(';', tables.Select(statement)));
    }

    private string FolderOf(string table) =>
        Path.Combine(Silos.Silos[0].Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!, "tables", table);
}
