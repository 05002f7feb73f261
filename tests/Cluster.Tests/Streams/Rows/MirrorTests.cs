using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares copies of tables with their sources.</summary>
[Collection(nameof(StreamSilos))]
public sealed class MirrorTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongestFact]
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
        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RefusesAsync($"CREATE STREAM again MIRROR {shop.Follow("orders")} AS my_orders", "would replace");
    }

    [LongestFact]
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
        await ExecuteAsync("ALTER TABLE parts DROP color, DROP token, ALTER size TYPE numeric(3, 1) USING size / 2.0");
        await FollowsAsync("parts");
    }

    [LongestFact]
    public async Task Copy_OfNumericsThatAreWidened_KeepsEveryDigit()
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
        await FollowsAsync("prices", "(SELECT id, price::numeric(38, 9), total, rate::numeric(38, 9) FROM prices) t");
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

    [LongTheory]
    [InlineData("DECIMAL(6,2)", false)]
    [InlineData("DECIMAL(12,2)", false)]
    [InlineData("DECIMAL(38,9)", true)]
    public async Task Copy_OfAnEarlierRelease_GoesOn_UnlessItMayHaveRounded(string type, bool isRefused)
    {
        var services = Silos.Silos[0].Services;
        var old = new CopyHeading([new("cost", "DECIMAL(6,2)", 1)], 1);
        var now = new CopyHeading([new("cost", type, 1)], 1) { FollowsDigits = true };
        await services.GetRequiredService<KeyedTables>().CreateAsync($"t{Name}", CopyHeading.SchemaOf(old.Columns, []), false, Token);
        await using var sink =
            ActivatorUtilities.CreateInstance<MirrorSink>(services, new MirrorOutput([$"t{Name}"]), new StreamOutput(Name, 0));
        await sink.PublishAsync(1, [Heading(ChangeKind.Clear, old)], Token);

        await sink.PublishAsync(2, [Heading(ChangeKind.Insert, now)], Token);

        Assert.Equal(isRefused, sink.Problems.Values.Any(problem => problem.Contains("rounded", StringComparison.Ordinal)));
        await sink.PublishAsync(3, [Heading(ChangeKind.Insert, now with { Columns = [new("cost", "DECIMAL(38,9)", 1)] })], Token);
        Assert.Equal(isRefused ? "DECIMAL(6,2)" : "DECIMAL(38,9)", await Sql.TextAsync($"SELECT typeof(max(cost)) FROM t{Name}"));

        static RowChange<DatabaseRow> Heading(ChangeKind kind, CopyHeading heading) => new(kind, null, new(0, [], heading.Write()));
    }

    [LongestFact]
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
    public async Task Transaction_OverSeveralEpochs_AppearsWhole_AndOutlastsAnotherEnginesVacuum()
    {
        await Python.SkipWithoutAsync("deltalake");
        var (services, heading) = (Silos.Silos[0].Services, new CopyHeading([new("id", "INTEGER", 1)], 1).Write());
        await using var sink =
            ActivatorUtilities.CreateInstance<MirrorSink>(services, new MirrorOutput(["lent"]), new StreamOutput(Name, 0));
        await sink.PublishAsync(1, [new(ChangeKind.Clear, null, new(0, [], heading)), Insert(1)], Token);

        await sink.PublishAsync(2, [new(ChangeKind.Delete, Insert(1).After, null), Insert(2), Mark(MirrorEvents.Continues)], Token);
        Assert.Equal("1", await Sql.TextAsync("FROM lent"));
        foreach (var file in Directory.GetFiles(FolderOf("lent"), "*.parquet"))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(-1));

        await Python.RunAsync(
            "import deltalake, os, sys; deltalake.DeltaTable(sys.argv[1]).vacuum(dry_run=False, full=True); "
            + "print(0, flush=True); os._exit(0)",
            FolderOf("lent"));
        await sink.PublishAsync(3, [Insert(3), Mark(MirrorEvents.Ends)], Token);

        Assert.Equal("2; 3", await Sql.TextAsync("FROM lent"));
        var table = await services.GetRequiredService<TableCatalog>().ReadAsync("lent", null, Token);
        Assert.Equal(TimeSpan.FromMinutes(10), Retention.OfFiles(table.State));

        static RowChange<DatabaseRow> Insert(int id) => new(ChangeKind.Insert, null, new(0, TextValues.Prepend(id, [])));

        static RowChange<DatabaseRow> Mark(int mark) => new(ChangeKind.Insert, null, new(mark, []));
    }

    [LongestFact]
    public async Task LargeSnapshotAndTransaction_ThroughStops_AppearWhole_WhileOtherCopiesFollow()
    {
        const string Sum = "SELECT concat(count(*), ' ', sum(id), ' ', sum(n)) FROM large";
        await ExecuteAsync("""
            CREATE TABLE small (id int PRIMARY KEY); CREATE TABLE large (id int PRIMARY KEY, n int, filler text);
            INSERT INTO large SELECT i, i % 100, md5(i::text) FROM generate_series(1, 3000000) i
            """);
        await MirrorAsync("small");
        await Sql.RunAsync($"ALTER STREAM {Name} ADD follow_postgres('shop', 'large')");
        for (var round = 1; round <= 2; round++)
        {
            var shown = (await StatusAsync(_ => true)).Progress;
            await StatusAsync(status => status.Progress is null || (status.Progress != shown && status.Progress.Contains(" of about ")));
            await Sql.RunAsync($"ALTER STREAM {Name} STOP");
            await ExecuteAsync($"""
                DELETE FROM large WHERE id % 1000 = {round};
                UPDATE large SET id = id + 4000000 * (id % 200000 / 100000 * 2 - 1), n = 0 WHERE id % 100000 = {round + 9};
                ALTER TABLE large ADD extra{round} int DEFAULT 1; INSERT INTO small VALUES ({round})
                """);
            await Sql.RunAsync($"ALTER STREAM {Name} START");
            await FollowsAsync("small");
        }

        await EqualsPostgresAsync(Sum);
        var before = await Sql.TextAsync(Sum);
        await ExecuteAsync("UPDATE large SET n = n + 1 WHERE id <= 600000");
        var after = await Eventually.GivesAsync(() => Sql.TextAsync(Sum), sum => sum != before);
        Assert.Equal([after], await QueryAsync(Sum));
    }

    [LongestFact]
    public async Task OddValues_AreLeftOutAfterASkip_OrSetAside_AndQueriesGetAWarning()
    {
        await ExecuteAsync("CREATE TABLE odds (id int PRIMARY KEY, n numeric(5)); INSERT INTO odds VALUES (1, 1), (2, 'NaN'), (3, 3)");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'odds')");
        await SkipAsync("NaN");
        await Sql.BecomesAsync("FROM odds", "1,1; 3,3");
        await WarnsAsync("odds", "lacks rows with values");

        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RunAsync($"CREATE STREAM {Name} DEAD LETTERS INTO TABLE misfits MIRROR follow_postgres('shop', 'odds') AS evens");
        await Sql.BecomesAsync("FROM evens", "1,1; 3,3");
        await ExecuteAsync("INSERT INTO odds VALUES (4, 4), (5, 'NaN'), (6, 6); UPDATE odds SET n = 2 WHERE id = 2");
        await Sql.BecomesAsync("FROM evens", "1,1; 2,2; 3,3; 4,4; 6,6");
        await Sql.BecomesAsync("SELECT count(*) FROM misfits", "2");
    }

    private string FolderOf(string table) =>
        Path.Combine(Silos.Silos[0].Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!, "tables", table);
}
