using Cluster.Sql;
using Cluster.TestKit;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Compares queries over <c>follow_postgres</c> with PostgreSQL's own answers.</summary>
[Collection(nameof(StreamSilos))]
public sealed class FollowPostgresTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    [LongestFact]
    public async Task Join_WithATable_FollowsBothSides()
    {
        await ExecuteAsync("CREATE TABLE stock (id int PRIMARY KEY, depot int); INSERT INTO stock VALUES (1, 1), (2, 2)");
        await Sql.RunAsync("CREATE TABLE depots AS SELECT 1 AS depot, 'north' AS site");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT id, site FROM follow_postgres('shop', 'stock') JOIN depots USING (depot)");
        await Sql.BecomesAsync($"FROM {Name}", "1,north");

        await Sql.RunAsync("UPDATE depots SET depot = 2");
        await Sql.BecomesAsync($"FROM {Name}", "2,north");
        await ExecuteAsync("UPDATE stock SET depot = 3 - depot");

        await Sql.BecomesAsync($"FROM {Name}", "1,north");
    }

    [LongestFact]
    public Task RandomQueries_UnderRandomTransactions_EqualPostgresAtACommit() => CheckSeedAsync(1);

    [LongestFact]
    public async Task ManyRandomQueries_UnderRandomTransactions_EqualPostgresAtACommit()
    {
        for (var seed = 2; seed < 12; seed++)
            await CheckSeedAsync(seed);
    }

    [LongestFact]
    public async Task JoinedSum_InAKeyedTable_FollowsMovesDeletesAndANewSnapshot()
    {
        const string Expected = "SELECT concat(city, ' ', sum(amount)) FROM orders JOIN customers c ON c.id = customer_id GROUP BY city";
        const string Table = "SELECT concat(city, ' ', total) FROM revenue_by_city";
        await ExecuteAsync("""
            CREATE TABLE customers (id bigint PRIMARY KEY, city text);
            CREATE TABLE orders (id int PRIMARY KEY, customer_id int, amount numeric(9, 2));
            INSERT INTO customers VALUES (1, 'Cork'), (2, NULL), (3, ''), (4, 'Oslo');
            INSERT INTO orders SELECT i, i % 5, i * 1.01 FROM generate_series(1, 99) i
            """);
        await Sql.RunAsync($"""
            CREATE STREAM {Name} INTO TABLE revenue_by_city KEY (city) AS SELECT city, sum(amount) AS total
            FROM follow_postgres('shop', 'orders') o JOIN follow_postgres('shop', 'customers') c ON c.id = o.customer_id GROUP BY city
            """);
        await EqualsPostgresAsync(Expected, Table);
        var slot = Assert.Single(await QueryAsync("SELECT slot_name FROM pg_replication_slots"));
        await ExecuteAsync("UPDATE customers SET city = 'Oslo' WHERE id = 1; DELETE FROM orders WHERE id < 20");
        await EqualsPostgresAsync(Expected, Table);

        await ExecuteAsync($"ALTER PUBLICATION {slot} DROP TABLE customers; DELETE FROM customers WHERE id = 2");
        await SkipAsync("publication");
        await EqualsPostgresAsync(Expected, Table);
    }

    [LongestFact]
    public async Task Subtotals_OfTheLastHour_FollowChangesAndTheClock()
    {
        const string Query = "SELECT concat(city, ' ', grouping(city), ' ', count(*)) AS line FROM visits "
            + "WHERE ts > now() - INTERVAL '1 hour' GROUP BY ROLLUP (city)";
        await ExecuteAsync("""
            CREATE TABLE visits (id int PRIMARY KEY, city text, ts timestamptz);
            INSERT INTO visits SELECT i, (ARRAY['Cork', 'Oslo'])[i % 3], now() - i * INTERVAL '13 minutes' FROM generate_series(1, 9) i
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} AS {Query.Replace("visits", "follow_postgres('shop', 'visits')")}");
        await EqualsPostgresAsync(Query, $"FROM {Name}");
        await ExecuteAsync("UPDATE visits SET ts = 'infinity' WHERE id = 8; DELETE FROM visits WHERE id IN (1, 9)");
        await EqualsPostgresAsync(Query, $"FROM {Name}");

        await ExecuteAsync("UPDATE visits SET ts = now() - INTERVAL '59 minutes 58 seconds'");
        await Sql.BecomesAsync($"FROM {Name}", " 1 0");
        await EqualsPostgresAsync(Query, $"FROM {Name}");
    }

    [LongFact]
    public async Task Row_ThatTheQueryFailsOn_HoldsTheWholeResultUntilItIsCorrected()
    {
        await ExecuteAsync("CREATE TABLE codes (id int PRIMARY KEY, code text); INSERT INTO codes VALUES (0, '1')");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT sum(code::INT) AS total FROM follow_postgres('shop', 'codes')");
        await Sql.BecomesAsync($"FROM {Name}", "1");
        await ExecuteAsync("INSERT INTO codes SELECT i, '1' FROM generate_series(1, 20) i UNION ALL SELECT 21, 'five'");
        await Sql.ReportsAsync("'five'");
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        await Sql.RunAsync($"ALTER STREAM {Name} START");
        await Sql.ReportsAsync("'five'");
        await Assert.ThrowsAsync<SqlFailedException>(() => Sql.TextAsync($"FROM {Name}"));
        Assert.Equal("1", await Sql.TextAsync($"FROM stale.{Name}"));

        await ExecuteAsync("UPDATE codes SET code = '5' WHERE id = 21");
        await Sql.BecomesAsync($"FROM {Name}", "26");
    }

    [LongestFact]
    public async Task Transaction_ThatABadRowSplits_IsNeverShownInPart()
    {
        await ExecuteAsync("CREATE TABLE shares (id int PRIMARY KEY, part numeric); INSERT INTO shares VALUES (1, 1), (2, 'NaN'), (3, 1)");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT sum(part)::INT AS total FROM follow_postgres('shop', 'shares')");
        await StatusAsync(status => status is { HeldAt: not null, Progress: not null, Events: 2 });
        Assert.Equal("", await Sql.TextAsync($"FROM stale.{Name}"));
        await ExecuteAsync("UPDATE shares SET part = 2");
        await Sql.BecomesAsync($"FROM {Name}", "6");

        await ExecuteAsync("INSERT INTO shares VALUES (4, 10), (5, 1 / 3.0), (6, 100)");
        await StatusAsync(status => status is { HeldAt: not null, Progress: not null });
        Assert.Equal("6", await Sql.TextAsync($"FROM stale.{Name}"));
        await SkipAsync("cannot hold 0.3333");
        await Sql.BecomesAsync($"FROM {Name}", "116");
    }

    [LongFact]
    public async Task Partition_ThatIsDropped_LeavesTheResultWithoutAPerson()
    {
        await ExecuteAsync("""
            CREATE TABLE dues (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE old_dues PARTITION OF dues DEFAULT;
            CREATE TABLE new_dues PARTITION OF dues FOR VALUES FROM (10) TO (20); INSERT INTO dues VALUES (1), (10)
            """);
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT sum(id) AS total FROM follow_postgres('shop', 'dues')");
        await Sql.BecomesAsync($"FROM {Name}", "11");

        await ExecuteAsync("DROP TABLE old_dues; INSERT INTO dues VALUES (12)");

        await Sql.BecomesAsync($"FROM {Name}", "22");
    }

    [LongFact]
    public async Task Integer_WidenedWhileAQueryRuns_IsFollowed_UntilAValueOutgrowsTheQuery()
    {
        await ExecuteAsync("CREATE TABLE takings (id int PRIMARY KEY, amount int); INSERT INTO takings VALUES (1, 1), (2, NULL)");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT sum(amount) AS total FROM follow_postgres('shop', 'takings')");
        await Sql.BecomesAsync($"FROM {Name}", "1");

        await ExecuteAsync("ALTER TABLE takings ALTER amount TYPE bigint USING amount * 100; INSERT INTO takings VALUES (3, 3)");
        await Sql.BecomesAsync($"FROM {Name}", "103");
        await ExecuteAsync("DELETE FROM takings WHERE id = 1");
        await Sql.BecomesAsync($"FROM {Name}", "3");

        await ExecuteAsync("INSERT INTO takings VALUES (4, 5000000000)");
        await Sql.ReportsAsync("cannot hold 5000000000. Drop the stream and create it again");
    }

    [LongFact]
    public async Task Numeric_WidenedWhileAQueryRuns_StopsTheQuery_AndIsNotRounded()
    {
        await ExecuteAsync("CREATE TABLE fees (id int PRIMARY KEY, fee numeric(10, 2)); INSERT INTO fees VALUES (1, 1.25)");
        await Sql.RunAsync($"CREATE STREAM {Name} AS SELECT sum(fee) AS total FROM follow_postgres('shop', 'fees')");
        await Sql.BecomesAsync($"FROM {Name}", "1.25");

        await ExecuteAsync("ALTER TABLE fees ALTER fee TYPE numeric; INSERT INTO fees SELECT i, 0.006 FROM generate_series(2, 1001) i");

        await Sql.ReportsAsync("fee DECIMAL(38,9)). Drop the stream and create it again");
        Assert.Equal("1.25", await Sql.TextAsync($"FROM stale.{Name}"));
    }

    [LongFact]
    public async Task Key_ThatTwoRowsShare_IsReported()
    {
        await ExecuteAsync("CREATE TABLE pets (id int PRIMARY KEY, kind text); INSERT INTO pets VALUES (1, 'cat'), (2, 'cat')");
        await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE kinds_of_pets KEY (kind) AS FROM follow_postgres('shop', 'pets')");
        await Sql.ReportsAsync("Two rows of the result have the same KEY");
    }

    [LongFact]
    public async Task Table_WhoseChangesDoNotIdentifyRows_IsRefusedBeforeItIsPublished()
    {
        await ExecuteAsync("""
            CREATE TABLE keyless (id int); CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE);
            CREATE TABLE nameless (id int PRIMARY KEY); ALTER TABLE nameless REPLICA IDENTITY NOTHING
            """);
        (string, string)[] refused =
            [("keyless", "no primary key"), ("deferred", "DEFERRABLE"), ("nameless", "IDENTITY DEFAULT"), ("absent", "no table")];
        foreach (var (table, reason) in refused)
            await Sql.RefusesAsync($"CREATE STREAM {Name} AS FROM follow_postgres('shop', '{table}')", reason);
    }

    private async Task CheckSeedAsync(int seed)
    {
        var shop = new ChangingShop(As("postgres"), seed, queries: 6);
        await shop.CreateAsync();
        await Sql.RunAsync($"CREATE STREAM {Name} AS {shop.StreamQuery}");
        for (var round = 0; round < 6; round++)
        {
            for (var i = 0; i < 2 * round; i++)
            {
                await shop.ChangeAsync();
                await VersionAsync();
            }

            await Sql.RunAsync($"ALTER STREAM {Name} START");
            await Eventually.GivesAsync(async () => (await VersionAsync(), await StatusAsync(_ => true)), now => now.Item1 == shop.Version);
            if (round == 2)
                await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        }

        await Sql.RunAsync($"DROP STREAM {Name}");

        async Task<string?> VersionAsync() => shop.Check((await Silos.Streams.ReadViewAsync<Result>(Name, Token)).Select(row => row.Line));
    }

    private sealed record Result(string Line);
}
