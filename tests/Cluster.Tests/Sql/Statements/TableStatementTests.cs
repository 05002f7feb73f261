using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class TableStatementTests(SqlCluster cluster)
{
    [Fact]
    public async Task Table_WithNamesThatWindowsForbidsOrConfuses_KeepsItsRows_InFoldersThatWindowsAllows()
    {
        string[] values = ["Paris", "paris", "a:b", "CON", "Ltd.", "x..", "a "];
        var rows = string.Join(", ", values.Select((value, number) => $"('{value}', {number})"));
        await cluster.ExecuteAsync($"""CREATE TABLE aux PARTITIONED BY ("nul.k") AS FROM (VALUES {rows}) t("nul.k", n)""");
        await cluster.ExecuteAsync("UPDATE aux SET n = n + 1");
        await cluster.ExecuteAsync("VACUUM aux RETAIN 0 HOURS");

        Assert.Equal(string.Join("; ", values), await cluster.RowsAsync("""SELECT "nul.k" FROM aux ORDER BY n"""));
        var folder = Path.Combine(cluster.StoreFolder, "tables", "aux-2");
        var partitions = Directory.GetDirectories(folder).Select(path => Path.GetFileName(path)).Where(name => name.Contains('=')).ToList();
        Assert.Equal(values.Order(), partitions.Select(name => Uri.UnescapeDataString(name.Split('=')[1])).Order());
        Assert.DoesNotContain(partitions, WindowsNames.IsForbidden);
    }

    [Fact]
    public async Task Table_FromCsv_IsCreatedAppendedReplacedAndDropped()
    {
        var late = QueryFiles.Flights.Count(flight => flight.Delay > 30);

        var created = await cluster.Client.Sql.ExecuteAsync($"""
            /* first; */ create table Lived partitioned by (LATE) as
            SELECT delay > {30} AS late, distance FROM 'store://data/flights.csv'; -- last
            """, Token);
        var inserted = await cluster.ExecuteAsync("INSERT INTO main.lived (FROM lived WHERE late)");
        var listed = await cluster.FindAsync("Lived");
        var kept = await cluster.ExecuteAsync("CREATE TABLE IF NOT EXISTS lived AS SELECT error('not run')");
        await cluster.ExecuteAsync("CREATE OR REPLACE TABLE lived (n) AS SELECT count(*) FROM lived WHERE late");

        Assert.Equal(("CREATE TABLE", 5000, 0), (created.Command, created.Rows, created.Version));
        Assert.Equal(("INSERT", late, 1), (inserted.Command, inserted.Rows, inserted.Version));
        Assert.Null(kept.Version);
        Assert.Equal([new("late", "BOOLEAN", true), new("distance", "BIGINT", true)], listed!.Columns);
        Assert.Equal(["late"], listed.PartitionBy);
        Assert.Equal($"{2 * late}", await cluster.RowsAsync("SELECT n FROM lived"));
        Assert.Contains("Lived,table,store://main/tables/lived", await cluster.RowsAsync("show tables;"), StringComparison.Ordinal);

        await cluster.ExecuteAsync("DROP TABLE lived");
        await cluster.ExecuteAsync("DROP TABLE IF EXISTS lived");
        Assert.Null(await cluster.FindAsync("Lived"));
        Assert.Equal(0, DataFiles("lived"));
    }

    [Fact]
    public async Task Insert_AssignsColumns_ByPositionListOrName()
    {
        await cluster.ExecuteAsync("CREATE TABLE filled (id INT NOT NULL, \"a \"\"code\" TEXT, price DECIMAL(6, 2))");

        await cluster.ExecuteAsync("INSERT INTO filled VALUES (1, '007', 1.25), (2, 8, DEFAULT)");
        await cluster.Client.Sql.ExecuteAsync($"INSERT INTO filled (\"a \"\"code\", ID) VALUES ({"'); --"}, {3})", Token);
        await cluster.ExecuteAsync("INSERT INTO filled BY NAME SELECT 2.75 AS price, 4.0 AS id");
        var none = await cluster.ExecuteAsync("INSERT INTO filled FROM filled WHERE id > 9");

        Assert.Equal("1,007,1.25; 2,8,NULL; 3,'); --,NULL; 4,NULL,2.75", await cluster.RowsAsync("FROM filled ORDER BY id"));
        Assert.Equal((0, 3), (none.Rows, DataFiles("filled")));
    }

    [LongFact]
    public async Task Clients_ThatCreateIfAbsentAndInsertAtOnce_AllSucceed()
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            var file = "store://data/flights.csv";
            await cluster.Client.Sql.ExecuteAsync($"CREATE TABLE IF NOT EXISTS shared_load AS FROM read_csv({file})", Token);
            await cluster.ExecuteAsync("INSERT INTO shared_load (delay) VALUES (1)");
        }));

        Assert.Equal("5004", await cluster.RowsAsync("SELECT count(*) FROM shared_load"));
    }

    [Fact]
    public async Task Insert_OfValuesThatReadATable_KeepsEachValue()
    {
        await cluster.ExecuteAsync("CREATE TABLE counted AS SELECT 'a' AS code");
        await cluster.ExecuteAsync("CREATE VIEW counted_view AS FROM counted");

        await cluster.ExecuteAsync("INSERT INTO counted VALUES ('007'), ((SELECT count(*) FROM counted_view))");

        Assert.Equal("007; 1; a", await cluster.RowsAsync("FROM counted ORDER BY code"));
    }

    [Fact]
    public async Task Create_WithAFractionAfterTheSample_HasEachRowOnce()
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("late.csv", $"p,n\n{string.Concat(Enumerable.Repeat("a,1\n", 30_000))}b,0.5\n");

        await cluster.ExecuteAsync($"CREATE TABLE resampled PARTITIONED BY (p) AS FROM '{file}'");

        Assert.Equal("30000.5", await cluster.RowsAsync("SELECT sum(n) FROM resampled"));
    }

    [Fact]
    public async Task Types_ThatDeltaLacks_KeepTheirValues()
    {
        const string Values = """
            SELECT 255::UTINYINT a, 65535::USMALLINT b, 4294967295::UINTEGER c, 18446744073709551615::UBIGINT d,
                repeat('9', 38)::HUGEINT e, '2026-01-02 03:04:05.678'::TIMESTAMP_MS f, TIME '01:02:03.000004' g,
                'a]'::ENUM('a]', 'b, c') h, '[1]'::JSON i, [1, 2]::UTINYINT[2] j, NULL k,
                MAP {255::UTINYINT: {'the id': '00000000-0000-0000-0000-000000000001'::UUID}} l
            """;

        var created = await cluster.ExecuteAsync($"CREATE TABLE converted AS {Values}");

        Assert.Equal(
            await cluster.RowsAsync($"SELECT COLUMNS(*)::VARCHAR FROM ({Values})"),
            await cluster.RowsAsync("SELECT COLUMNS(*)::VARCHAR FROM converted"));
        Assert.Contains("h stores ENUM", Assert.Single(created.Warnings, warning => !warning.Contains("Spark", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Table_WithALocation_KeepsItsFiles_AndCanBeNamedAgain()
    {
        var place = "store://main/it's here";
        await cluster.Client.Sql.ExecuteAsync($"CREATE TABLE placed LOCATION {place} AS SELECT {7} AS n", Token);
        await cluster.ExecuteAsync("DROP TABLE placed");

        await cluster.ExecuteAsync("CREATE TABLE renamed LOCATION 'store://main/it''s here/'");

        Assert.Equal("7", await cluster.RowsAsync("FROM renamed"));
    }

    [Fact]
    public async Task View_FollowsItsTable_UntilItIsReplaced()
    {
        await cluster.ExecuteAsync("CREATE TABLE viewed AS SELECT 1 AS n");
        await cluster.ExecuteAsync("CREATE VIEW doubled AS SELECT 2 * n AS twice FROM viewed -- all\n;");
        await cluster.ExecuteAsync("INSERT INTO viewed VALUES (2)");

        Assert.Equal("2; 4", await cluster.RowsAsync("FROM doubled ORDER BY twice"));
        Assert.Equal([new("twice", "INTEGER", true)], (await cluster.FindAsync("doubled"))!.Columns);
        await cluster.FailsAsync("INSERT INTO doubled VALUES (1)", "is a view");
        await cluster.FailsAsync("DROP TABLE doubled", "Use DROP VIEW");
        await cluster.ExecuteAsync("CREATE OR REPLACE VIEW doubled AS SELECT 0 AS zero");
        Assert.Equal("0", await cluster.RowsAsync("FROM doubled"));
        await cluster.ExecuteAsync("DROP VIEW doubled");
        Assert.Null(await cluster.FindAsync("doubled"));
    }

    [Fact]
    public async Task View_ThatWouldReadItself_IsRefused_AndKeepsItsText()
    {
        await cluster.ExecuteAsync("CREATE VIEW hen AS WITH hen AS (SELECT 1 AS n) FROM hen");
        await cluster.ExecuteAsync("CREATE VIEW egg AS FROM hen");

        await cluster.FailsAsync("CREATE OR REPLACE VIEW hen AS FROM main.HEN WHERE n > 0", "would read itself");
        await cluster.FailsAsync("CREATE OR REPLACE VIEW hen AS SELECT (FROM egg) AS n", "hen -> egg -> hen");

        Assert.Equal("1", await cluster.RowsAsync("FROM egg"));
    }

    [Fact]
    public async Task OptimizeAndVacuum_LeaveOneFileAPartition_WithTheSameRows()
    {
        await cluster.ExecuteAsync("CREATE TABLE merged PARTITIONED BY (p) AS SELECT 1 AS n, unnest(['a', NULL]) AS p");
        await cluster.ExecuteAsync("INSERT INTO merged VALUES (2, 'a'), (3, NULL), (4, 'NULL')");

        Assert.Equal("Merged 4 files of merged into 2 files.", (await cluster.ExecuteAsync("OPTIMIZE merged")).Message);
        await cluster.ExecuteAsync("VACUUM merged");
        Assert.Equal(7, DataFiles("merged"));
        await cluster.ExecuteAsync("VACUUM merged RETAIN 0 HOURS");

        Assert.Equal(3, DataFiles("merged"));
        Assert.Equal("-,4; NULL,4; a,3", await cluster.RowsAsync("SELECT coalesce(p, '-'), sum(n) FROM merged GROUP BY p ORDER BY 1"));
    }

    [Theory]
    [InlineData("SELECT 1", "Sql.QueryAsync")]
    [InlineData("DROP TABLE guarded; SELECT 1", "one statement at a time")]
    [InlineData("DROP TABLE guarded, other", "Expected the end")]
    [InlineData("DROP TABLE other.guarded", "Schemas are not supported")]
    [InlineData("DROP TABLE $name", "cannot be a parameter")]
    [InlineData("DROP TABLE refused", "There is no table refused")]
    [InlineData("VACUUM guarded RETAIN 1 DAYS", "RETAIN 168 HOURS")]
    [InlineData("CREATE TABLE guarded AS SELECT 1", "already exists")]
    [InlineData("CREATE OR REPLACE TABLE guarded AS SELECT if(range < 5, 1, error('late')) FROM range(9)", "late")]
    [InlineData("CREATE TEMP TABLE refused (a INT)", "CREATE TEMP is not supported")]
    [InlineData("CREATE TABLE \"../refused\" (a INT)", "cannot name a table")]
    [InlineData("CREATE TABLE refused (a INT PRIMARY KEY)", "PRIMARY is not supported")]
    [InlineData("CREATE TABLE refused (a INT, UNIQUE (a))", "UNIQUE is not supported")]
    [InlineData("CREATE TABLE refused (a INT NOT NULL DEFAULT 1)", "DEFAULT is not supported")]
    [InlineData("CREATE TABLE refused (a INT, A INT)", "has A twice")]
    [InlineData("CREATE TABLE refused (a INT[] NOT NULL)", "cannot be NOT NULL")]
    [InlineData("CREATE TABLE refused (a WHOLE)", "WHOLE")]
    [InlineData("CREATE TABLE refused (a TEXT) AS SELECT 1", "the query decides the types")]
    [InlineData("CREATE TABLE refused AS SELECT 'open", "never closed")]
    [InlineData("CREATE VIEW refused AS SELECT 1) UNION (SELECT 2", "never opened")]
    [InlineData("CREATE TABLE refused AS SELECT [INTERVAL 1 DAY] AS a", "a has values of type INTERVAL")]
    [InlineData("CREATE TABLE refused (a TIMESTAMP_NS)", "a has values of type TIMESTAMP_NS")]
    [InlineData("CREATE TABLE refused AS SELECT (1, TIMESTAMPTZ '2026-01-01') AS a", "a has values of type STRUCT")]
    [InlineData("CREATE TABLE refused AS SELECT ('1' || repeat('0', 38))::HUGEINT AS a", "DECIMAL(38,0)")]
    [InlineData("CREATE TABLE refused AS SELECT 'infinity'::DATE AS a", "infinite date")]
    [InlineData("CREATE TABLE refused PARTITIONED BY (p) AS SELECT 1 AS a", "no column p")]
    [InlineData("CREATE TABLE refused PARTITIONED BY (a) AS SELECT 1 AS a", "all of its columns")]
    [InlineData("CREATE TABLE refused PARTITIONED BY (p) AS SELECT 1 AS a, unnest(['x', '']) AS p", "empty string")]
    [InlineData("CREATE TABLE refused PARTITIONED BY (p) AS SELECT 1 AS a, repeat('x', 300) AS p", "too long for a folder name")]
    [InlineData("CREATE TABLE refused LOCATION 'store://data/refused' AS SELECT 1", "read-only")]
    [InlineData("CREATE TABLE refused LOCATION 'store://main/nothing'", "store://main/nothing")]
    [InlineData("CREATE VIEW refused AS SELECT $a", "cannot have parameters")]
    [InlineData("CREATE VIEW refused AS SELECT missing FROM guarded", "missing")]
    [InlineData("CREATE VIEW refused AS guarded", "syntax error")]
    [InlineData("CREATE VIEW refused AS SELECT 1 AS a, 2 AS a", "named a")]
    [InlineData("INSERT INTO refused VALUES (1)", "There is no table refused")]
    [InlineData("INSERT INTO guarded VALUES (1, 1), (NULL, 2)", "a is NOT NULL")]
    [InlineData("INSERT INTO guarded (b) VALUES (1)", "a is NOT NULL")]
    [InlineData("INSERT INTO guarded VALUES (1)", "fills the columns (a, b)")]
    [InlineData("INSERT INTO guarded SELECT 1, 2, 3", "have 3 values")]
    [InlineData("INSERT INTO guarded SELECT 1 AS b, 2 AS a", "in another order")]
    [InlineData("INSERT INTO guarded BY NAME SELECT 1 AS a, 2 AS c", "no column c")]
    [InlineData("INSERT INTO guarded SELECT 1, 'two'", "'two'")]
    [InlineData("INSERT INTO guarded VALUES (1, 2) ON CONFLICT DO NOTHING", "ON CONFLICT are not supported")]
    public async Task BadStatement_IsRefusedWithItsCause_AndChangesNothing(string statement, string cause)
    {
        await cluster.ExecuteAsync("CREATE TABLE IF NOT EXISTS guarded (a INT NOT NULL, b INT)");

        await cluster.FailsAsync(statement, cause);

        Assert.Equal(0, (await cluster.FindAsync("guarded"))!.Version);
        Assert.Null(await cluster.FindAsync("refused"));
        Assert.Equal(0, DataFiles("guarded") + DataFiles("refused"));
    }

    [Theory]
    [InlineData("CREATE TABLE marked\n  PARTITIONED BY day AS SELECT 1", 2, 18)]
    [InlineData("CREATE TABLE marked AS SELECT 1 FORM range(3)", 1, 38)]
    [InlineData("CREATE TABLE\nmarked AS SELECT wrong FROM range(3)", 2, 18)]
    public async Task Error_MarksItsPlaceInTheStatement(string statement, int line, int column)
    {
        var failure = await cluster.FailsAsync(statement, "^");

        Assert.Equal((line, column), (failure.Line, failure.Column));
    }

    [Fact]
    public async Task Query_NeverWrites_WhateverTheClientSends()
    {
        SqlQuery create = $"CREATE TABLE queried AS SELECT 1";
        var grain = cluster.Client.Grains.GetGrain<ISqlQueryGrain>(Guid.NewGuid());
        var question = new SqlQuestion(create.Text, create.ParameterBytes(), QueryFiles.Folder, 1);

        var refusal = await Assert.ThrowsAsync<SqlFailedException>(() => cluster.Client.Sql.QueryAsync(create, Token));
        var direct = await ClusterSql.PollAsync(wait => grain.RunAsync(question, wait, Token), Token);
        question = question with { Text = "SELECT 1", Output = "{}", Number = 1 };
        var withOutput = await ClusterSql.PollAsync(wait => grain.RunAsync(question, wait, Token), Token);

        Assert.Contains("ExecuteAsync", refusal.Message, StringComparison.Ordinal);
        Assert.StartsWith("Only queries are answered", direct.Error, StringComparison.Ordinal);
        Assert.Equal([[1]], SqlTable.Read(withOutput.Table!).Rows);
        Assert.Null(await cluster.FindAsync("queried"));
    }

    private int DataFiles(string table) => new DirectoryInfo(Path.Combine(cluster.StoreFolder, "tables", table)) is { Exists: true } folder
        ? folder.GetFiles("*.parquet", SearchOption.AllDirectories).Length
        : 0;
}
