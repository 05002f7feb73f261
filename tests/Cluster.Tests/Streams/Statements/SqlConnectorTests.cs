using System.Text;
using Cluster.Silo.Streams;
using Cluster.Silo.Streams.Inputs.Delta;
using Cluster.Sql;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using static Cluster.Tests.Streams.Statements.StreamSql;

namespace Cluster.Tests.Streams.Statements;

/// <summary>The sources and sinks of SQL streams. Batch queries over the same data are the reference.</summary>
[Collection(nameof(StreamSilos))]
public sealed class SqlConnectorTests(StreamSilos cluster)
{
    private const string Flat = """
        range AS id, (range % 2)::INT AS p, 'a,"é' || chr(10) AS "it's", 123456789012345678.0123456789 AS d, 0.1::FLOAT AS f,
        (['nan', '-inf', '0.1'])[range]::DOUBLE AS x, DATE '2024-02-29' AS day, TIMESTAMP '2024-01-01' + to_microseconds(range) AS t,
        TIMESTAMPTZ '2024-01-01 10:00:00+02' AS z, range > 0 AS b
        """;

    private ClusterSql Sql => cluster.Client.Sql;

    [LongFact]
    public async Task CsvFiles_IntoAChangeLog_AddUpToTheBatchResult()
    {
        using var folder = new TemporaryFolder();
        folder.Write("in1.csv", "city;price;day;zip\nKöln;1.234,5;31.12.2024;50667\n\"a\nb\";NA;01.02.2024;1\n");
        var (files, log, dead) = ($"'{folder.File("in*.csv")}'", folder.File("log.csv"), folder.File("dead.jsonl"));
        await Sql.RunAsync($"CREATE STREAM csv INTO '{log}' CHANGES AS op DEAD LETTERS INTO '{dead}' AS {Totals($"follow({files})")}");
        await Sql.BecomesAsync("FROM csv", await Sql.TextAsync(Totals(files)));
        var second = folder.Write("in2.csv", "zip;day;price;city\n2;13.01.2025;0,25;Köln\n");
        var expected = await Sql.TextAsync(Totals(files));
        await File.AppendAllTextAsync(second, "01067;13.01.2025;1;Dresden\n1,5;13.01.2025;1;Ulm\n", Token);
        await Sql.ReportsAsync("csv,running,5,0,2");
        await Sql.RunAsync("DROP STREAM csv");

        Assert.Equal(expected, await Sql.TextAsync($"SELECT city, total, day FROM '{log}' GROUP BY ALL HAVING sum(op) <> 0"));
        Assert.Equal($"{second}, line 3; {second}, line 4", await Sql.TextAsync($"SELECT Place FROM '{dead}'"));

        static string Totals(string from) => $"SELECT city, sum(price) AS total, max(day) AS day FROM {from} GROUP BY city";
    }

    [LongTheory]
    [InlineData("csv", "version;opens;amount\n1,10;10:30;12345678901234,5678\n", "1,10")]
    [InlineData("jsonl", "{\"version\":1.10,\"opens\":\"10:30\",\"amount\":12345678901234.5678}\n", "1.10")]
    public async Task InferredColumns_IntoAnExistingTable_TakeItsTypes(string format, string text, string version)
    {
        using var folder = new TemporaryFolder();
        await Sql.RunAsync($"CREATE TABLE typed_{format} (amount DECIMAL(20,4), version TEXT, opens TEXT)");

        await Sql.RunAsync($"CREATE STREAM to_{format} INTO TABLE typed_{format} AS FROM follow('{folder.Write($"in.{format}", text)}')");

        await Sql.BecomesAsync($"FROM typed_{format}", $"12345678901234.5678,{version},10:30");
        await Sql.RunAsync($"DROP STREAM to_{format}");
    }

    [LongestFact]
    public async Task Files_InOtherEncodingsFoldersAndStores_AreRead()
    {
        using var folder = new TemporaryFolder();
        var (log, output) = (folder.File("app.log"), folder.File("out.jsonl"));
        await File.WriteAllTextAsync(log, "é \"1\"\r\n", Encoding.Unicode, Token);
        await Sql.RunAsync("COPY (SELECT 7 AS n) TO 'store://main/followed/month=01/a.jsonl.gz'");
        await Sql.RunAsync("COPY (SELECT 8 AS n, 'x' AS s) TO 'store://main/followed-csv/a.csv'");
        await Sql.RunAsync($"CREATE STREAM logged INTO '{output}' AS FROM follow('{log}')");
        await Sql.RunAsync(
            "CREATE STREAM kept AS FROM follow('store://main/followed', format = 'json', columns = {n: 'INT', month: 'INT'})");
        await Sql.RunAsync("CREATE STREAM kept_csv AS FROM follow('store://main/followed-csv', format => 'csv')");
        await Sql.BecomesAsync("FROM logged", "é \"1\"");
        File.Move(log, $"{log}.1");
        await File.WriteAllTextAsync(log, "2\n", Token);

        await Sql.BecomesAsync("FROM kept, kept_csv", "7,1,8,x");
        await Sql.BecomesAsync("FROM logged", "2; é \"1\"");
        await Task.WhenAll(Sql.RunAsync("DROP STREAM logged"), Sql.RunAsync("DROP STREAM kept"), Sql.RunAsync("DROP STREAM kept_csv"));
        Assert.Equal("2; é \"1\"", await Sql.TextAsync($"FROM '{output}'"));
    }

    [LongFact]
    public async Task Table_WithDeclaredTypes_KeepsThemInStreamsAndPipelines()
    {
        var badge = Guid.NewGuid();
        await Sql.RunAsync("CREATE TABLE shifts (starts TIME, badge UUID, doc JSON)");
        await Sql.RunAsync($"INSERT INTO shifts VALUES ('9:00', '{badge}', '[1]'), ('17:00', NULL, NULL)");

        await Sql.RunAsync("CREATE STREAM mornings INTO TABLE dawn KEEP NOTHING AS FROM follow_table('shifts') WHERE starts < '9:30'");

        await Sql.ReportsAsync("mornings,running,2,");
        await Sql.BecomesAsync("FROM dawn WHERE starts = '9:00'", $"09:00:00,{badge},[1]");
        await Sql.RunAsync("DROP STREAM mornings");
        Assert.Equal([new("09:00:00", $"{badge}", "[1]")], await cluster.Client.Data.ReadSql<Shift>($"FROM dawn").ToListAsync(Token));
    }

    public sealed record Shift(string Starts, string Badge, string Doc);

    [LongestFact]
    public async Task Table_IntoATable_KeepsEveryValue_PassesCompaction_AndStopsAtAReplacement()
    {
        const string Row = $"{Flat}, [{{k: 1.50, m: MAP {{1: 'NULL'}}}}, NULL] AS deep";
        const string Copy = "SELECT * REPLACE (deep::VARCHAR AS deep), id::HUGEINT AS h FROM";
        await Sql.RunAsync($"CREATE TABLE origin PARTITIONED BY (p) AS SELECT {Row} FROM range(3)");
        await Sql.RunAsync($"CREATE STREAM copying INTO TABLE copied PARTITIONED BY (day) KEEP NOTHING AS {Copy} follow_table('origin')");
        await Sql.ReportsAsync("copying,running,3,");
        await Sql.RunAsync("ALTER STREAM copying STOP");
        await Sql.RunAsync($"INSERT INTO origin SELECT {Row} FROM range(3, 6)");
        Assert.StartsWith("Merged", await Sql.RunAsync("OPTIMIZE origin"), StringComparison.Ordinal);
        await Sql.RunAsync($"INSERT INTO origin SELECT {Row} FROM range(6, 8)");
        var expected = await Sql.TextAsync($"{Copy} origin");
        await Sql.RunAsync("CREATE OR REPLACE TABLE origin AS FROM origin LIMIT 1");

        await Sql.RunAsync("ALTER STREAM copying START");
        await Sql.ReportsAsync("of the table origin deletes or replaces rows");
        await Sql.RefusesAsync("ALTER STREAM copying SKIP", "nothing to skip");
        await Sql.RunAsync("DROP STREAM copying");

        Assert.Equal(expected, await Sql.TextAsync("FROM copied"));
    }

    [LongFact]
    public async Task TableRows_ReopenedAtAnyPosition_GivesEachRowOnce()
    {
        const string Rows = "SELECT 's' || range % 70 AS shop, range + 0.25 AS price, TIMESTAMPTZ '2024-01-01 10:00:00+02' AS time";
        await Sql.RunAsync($"CREATE TABLE paged PARTITIONED BY (shop) AS {Rows} FROM range(140)");
        var source = (TableSource<Purchase>)StreamConnectors.Create(new TableRows<Purchase>("paged"), cluster.Silos[0].Services);
        source.PageRows = 32;
        var (read, position) = (new List<Purchase>(), (string?)null);

        await ReadAllAsync();
        await Sql.RunAsync($"INSERT INTO paged {Rows} FROM range(140, 150)");
        await ReadAllAsync();
        await Sql.RunAsync("DROP TABLE paged");
        await Sql.RunAsync($"CREATE TABLE paged AS {Rows} FROM range(1)");

        Assert.Contains("no longer the one", await ReadAllAsync(), StringComparison.Ordinal);
        Assert.Equal(
            Enumerable.Range(0, 150).Select(n => new Purchase($"s{n % 70}", n + 0.25m, new(2024, 1, 1, 8, 0, 0, DateTimeKind.Utc))),
            read.OrderBy(sale => sale.Price));

        async Task<string?> ReadAllAsync()
        {
            while (true)
            {
                await using var reader = await source.OpenAsync("rows", position, Token);
                var hasMore = await reader.ReadAsync(read, 50, Token) && await reader.ReadAsync(read, 16, Token);
                position = reader.Position;
                Assert.Null(reader.Bad);
                if (!hasMore)
                    return reader.Waiting;
            }
        }
    }

    [LongestFact]
    public async Task Topic_IntoATopic_LogsChangesByKey()
    {
        using var kafka = new MockKafka(("clicks", 2), ("counts", 1));
        cluster.Connect("sql_kafka", kafka.Address);
        const string Counts = "AS SELECT page, count(*) AS n FROM follow_kafka('sql_kafka', 'clicks') GROUP BY page";
        await kafka.ProduceAsync("clicks", 1, "{\n  \"page\": \"a\"\n}");
        await Sql.RefusesAsync($"CREATE STREAM topics INTO KAFKA('sql_kafka', 'clicks') CHANGES AS op {Counts}", "its own results");
        await Sql.RunAsync($"CREATE STREAM topics INTO KAFKA('sql_kafka', 'counts') KEY (PAGE) CHANGES AS op {Counts}");
        await Sql.BecomesAsync("FROM topics", "a,1");
        await kafka.ProduceAsync("clicks", 0, """{"page":"a"}""");
        await kafka.ProduceAsync("clicks", 0, "[]");
        await Sql.BecomesAsync("FROM stale.topics", "a,2");
        await Sql.ReportsAsync("clicks, partition 0, offset 1");
        await Eventually.TrueAsync(() => kafka.Read("counts").Count == 3, "the changes are published");
        await Sql.RunAsync("DROP STREAM topics");

        Assert.Equal(
            ["""a {"page":"a","n":1,"op":1}""", """a {"page":"a","n":1,"op":-1}""", """a {"page":"a","n":2,"op":1}"""],
            kafka.Read("counts").Select(read => $"{read.Message.Key} {read.Message.Value}"));
    }
}

[Collection(nameof(StreamSilos))]
public sealed class SqlPostgresSinkTests(StreamSilos cluster, PostgresForStreams server) : PostgresTestBase(server)
{
    [LongFact]
    public async Task InferredColumns_IntoTextColumns_KeepTheirTextOrWarn()
    {
        using var folder = new TemporaryFolder();
        var (sql, file) = (cluster.Client.Sql, folder.Write("in.csv", "version,share,size\n1.10,5%,2.50\n"));
        cluster.Connect("typed_shop", Configuration.GetConnectionString("shop"));
        await ExecuteAsync("CREATE TABLE releases (version text, share varchar(9), size text)");
        var create = $"CREATE STREAM releases INTO POSTGRES('typed_shop', 'releases') AS FROM follow('{file}') WHERE size > 1";

        var created = await sql.ExecuteAsync(SqlQuery.FromText(create), TestContext.Current.CancellationToken);

        Assert.StartsWith("The column size is read as DOUBLE", Assert.Single(created.Warnings), StringComparison.Ordinal);
        await sql.BecomesAsync("FROM releases", "1.10,5%,2.5");
        await sql.RunAsync("DROP STREAM releases");
    }

    [LongFact]
    public async Task Value_OfWhichTheTableWouldDropAPart_IsADeadLetter()
    {
        using var folder = new TemporaryFolder();
        var (sql, letters) = (cluster.Client.Sql, folder.File("letters.jsonl"));
        var file = folder.Write("in.csv", "day,n\n2026-01-31 23:30:00,1\n2026-01-31 00:00:00,9007199254740993\n2026-02-01 00:00:00,3\n");
        cluster.Connect("lossy_shop", Configuration.GetConnectionString("shop"));
        await ExecuteAsync("CREATE TABLE lossy (day date, n float8)");

        await sql.RunAsync($"""
            CREATE STREAM lossy INTO POSTGRES('lossy_shop', 'lossy') DEAD LETTERS INTO '{letters}'
            AS FROM follow('{file}', columns = {"{day: 'TIMESTAMP', n: 'BIGINT'}"})
            """);

        var rows = await Eventually.GivesAsync(() => QueryAsync("SELECT lossy::text FROM lossy"), found => found.Count > 0);
        Assert.Equal("(2026-02-01,3)", Assert.Single(rows));
        await sql.RunAsync("DROP STREAM lossy");
    }

    [LongestFact]
    public async Task PushedEvents_IntoATableWithKeys_UpsertAndDelete()
    {
        const string Create = """
            CREATE STREAM best INTO POSTGRES('sql_shop', 'best') KEY (shop) AS
            SELECT shop, sum(price) AS total, [count(*)] AS sales FROM follow_pushed(columns = {shop: 'TEXT', price: 'DECIMAL(28,2)'})
            GROUP BY shop ORDER BY total DESC LIMIT 2
            """;
        var (sql, stream) = (cluster.Client.Sql, cluster.Streams.Get("best"));
        cluster.Connect("sql_shop", Configuration.GetConnectionString("shop"));
        await sql.RefusesAsync(Create, "has no table best");
        await ExecuteAsync("CREATE TABLE best (shop text, total numeric, sales jsonb)");
        await sql.RefusesAsync(Create, "Create a unique index on (shop)");
        await ExecuteAsync("CREATE UNIQUE INDEX ON best (shop)");
        await sql.RunAsync(Create);

        await stream.PushAsync([new Purchase("a", 1), new Purchase(null!, 2)], cancellationToken: Token);
        await HasAsync("(a,1.00,[1]) (,2.00,[1])");
        await Assert.ThrowsAsync<ArgumentException>(
            () => stream.PushAsync([new Purchase("a", 1), new Purchase("a", 0.001m)], cancellationToken: Token));
        await stream.PushAsync([new Purchase("a", 12345678901234567890.01m), new Purchase("c", 3)], cancellationToken: Token);
        await HasAsync("(a,12345678901234567891.01,[2]) (c,3.00,[1])");
        await sql.RunAsync("DROP STREAM best");

        Task HasAsync(string rows) => Eventually.GivesAsync(
            async () => string.Join(' ', await QueryAsync("SELECT best::text FROM best ORDER BY shop")), found => found == rows);
    }
}
