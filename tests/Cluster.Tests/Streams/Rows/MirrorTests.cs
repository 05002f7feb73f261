using Cluster.Data.Pipelines;
using Cluster.TestKit;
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
            Path.Combine(
                Silos.Silos[0].Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!, "tables", "typed_values"));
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
}
