using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>In these statements, @ stands for the test's own table.</summary>
[Collection(nameof(SqlCluster))]
public sealed class ChangeStatementTests(SqlCluster cluster) : IAsyncLifetime
{
    private const string Start = "1,a,10; 2,a,20; 3,b,NULL";

    private readonly string _name = $"c{Guid.NewGuid():N}";

    private string Folder => Path.Combine(cluster.StoreFolder, "tables", _name);

    public async ValueTask InitializeAsync()
    {
        await RunAsync("CREATE TABLE @ (id INT NOT NULL, shop TEXT, n INT) PARTITIONED BY (shop)");
        await RunAsync("INSERT INTO @ VALUES (1, 'a', 10), (2, 'a', 20), (3, 'b', NULL)");
    }

    public async ValueTask DisposeAsync() => await RunAsync("DROP TABLE IF EXISTS @");

    [Theory]
    [InlineData("DELETE FROM @ WHERE n < 15", 1, "2,a,20; 3,b,NULL")]
    [InlineData("WITH k AS (SELECT 2 AS id FROM range(2)) DELETE FROM @ t USING k WHERE k.id = t.id", 1, "1,a,10; 3,b,NULL")]
    [InlineData("TRUNCATE @", 3, "")]
    [InlineData("UPDATE @ SET id = n, n = [id, 0][1], shop = NULL WHERE n IS DISTINCT FROM NULL --", 2, "3,b,NULL; 10,NULL,1; 20,NULL,2")]
    [InlineData("UPDATE @ t SET t.n = (SELECT max(n) FROM @) WHERE id = 3", 1, "1,a,10; 2,a,20; 3,b,20")]
    [InlineData("INSERT INTO @ REPLACE WHERE shop = 'a' VALUES (4, 'a', 1)", 1, "3,b,NULL; 4,a,1")]
    [InlineData("INSERT OVERWRITE @ FROM @ WHERE id = 1", 1, "1,a,10")]
    [InlineData(
        "MERGE INTO @ USING (VALUES (5, 1, 'a'), (6, 4, 'c')) s(n, id, shop) USING (id) WHEN MATCHED THEN UPDATE SET * "
            + "WHEN NOT MATCHED THEN INSERT * WHEN NOT MATCHED BY SOURCE AND n > 0 THEN DELETE",
        3, "1,a,5; 3,b,NULL; 4,c,6")]
    public async Task Statement_ChangesItsRows_AndKeepsTheDefinition(string statement, long count, string rows)
    {
        Assert.Equal(count, (await RunAsync(statement)).Rows);

        Assert.Equal(rows, await RowsAsync());
        Assert.Equal(
            $"""CREATE TABLE "{_name}" ("id" INTEGER NOT NULL, "shop" VARCHAR, "n" INTEGER) PARTITIONED BY ("shop")""",
            await RowsAsync("SHOW CREATE TABLE @"));
    }

    [Fact]
    public async Task Statement_ThatIsWrong_SaysWhy_AndLeavesNothing()
    {
        const string Merge = "MERGE INTO @ t USING (VALUES (1), (1)) s(id) ON s.id = t.id WHEN MATCHED";
        foreach (var (statement, reason) in new[]
        {
            ("UPDATE @ SET id = n", "id is NOT NULL"), ("UPDATE @ SET nope = 1", "no column nope"),
            ("UPDATE @ SET n = 1, N = 2", "one value"),
            ("UPDATE @ SET n = shop", "Could not convert"), ("DELETE FROM @ WHERE", "Expected an expression"),
            ("DELETE FROM @ id", "Expected the end"), ("DELETE FROM @ WHERE true LIMIT 1", "syntax error"),
            ("DELETE FROM @ WHERE COLUMNS(*) IS NULL", "Name the columns"), ("DELETE FROM @ t WHERE hash(t) = 1", "whole row"),
            ("DELETE FROM @ WHERE id = 1 RETURNING id", "RETURNING"), ($"{Merge} THEN UPDATE SET n = 1", "Several rows of the source"),
            ($"{Merge} THEN UPDATE SET *", "shop"), ($"{Merge} AND random() < 0.5 THEN DELETE WHEN MATCHED THEN DO NOTHING", "random"),
            ("INSERT INTO @ REPLACE WHERE shop = 'a' SELECT 4, 'b', 1", "does not hold for 1 new row"),
            ("ALTER TABLE @ ADD m INT NOT NULL", "Remove NOT NULL"), ("ALTER TABLE @ ADD N INT", "already exists"),
            ("ALTER TABLE @ DROP n", "not supported"), ("RESTORE @ TO VERSION 7", "no version 7"),
            ("RESTORE @ TO TIMESTAMP '2001-01-01'", "no version from"),
        })
        {
            await cluster.FailsAsync(Own(statement), reason);
        }

        Assert.Equal(2, (await cluster.FailsAsync(Own("DELETE FROM @\nWHERE nope = 1"), "nope")).Line);
        Assert.Equal((Start, 2), (await RowsAsync(), Directory.GetFiles(Folder, "*.parquet", SearchOption.AllDirectories).Length));
    }

    [Fact]
    public async Task Merge_FromCsv_KeepsTheFilesText_RefusesAFraction_AndSkipsOtherPartitions()
    {
        const string Merge = "MERGE INTO @ t USING 'store://main/@.csv' s ON s.id = t.id AND t.shop = 'a' "
            + "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT VALUES (id, shop, n)";
        await File.WriteAllTextAsync(Path.Combine(cluster.StoreFolder, $"{_name}.csv"), "ID;shop;n\n1;1.10;2.5\n4;2.50;3\n", Token);
        await cluster.FailsAsync(Own(Merge), "would lose its fraction");
        await File.WriteAllTextAsync(Path.Combine(cluster.StoreFolder, $"{_name}.csv"), "ID;shop;n\n1;1.10;2\n4;2.50;3\n", Token);

        var merged = await RunAsync(Merge);

        Assert.Equal("1.10; a; b; 2.50", await RowsAsync("SELECT shop FROM @ ORDER BY id"));
        Assert.Contains("Skipped 1 of 2 files", merged.Plan!.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_ListsTheVersions_ThatCanBeReadByTimeAndRestored()
    {
        await RunAsync("ALTER TABLE @ ADD COLUMN seen TIMESTAMP");
        await RunAsync("UPDATE @ SET seen = '2026-01-01' WHERE id = 1");
        var replaced = await RunAsync("CREATE OR REPLACE TABLE @ AS FROM @");
        var history = (await cluster.Client.Sql.QueryAsync(SqlQuery.FromText(Own("DESCRIBE HISTORY @ LIMIT 4")), Token)).Rows;

        Assert.Equal(
            ["4 REPLACE TABLE 3 0", "3 UPDATE 0 1", "2 ADD COLUMNS 0 0", "1 WRITE 3 0"],
            history.Select(row => $"{row[0]} {row[2]} {row[3]} {row[4]}"));
        Assert.Contains("TO VERSION 3", Assert.Single(replaced.Warnings), StringComparison.Ordinal);
        Assert.Equal(Start, await RowsAsync($"FROM @ AT (TIMESTAMP => ('{history[3][1]:O}')) ORDER BY id"));
        await RunAsync($"RESTORE TABLE @ TO TIMESTAMP AS OF '{history[3][1]:O}'");
        await RunAsync("VACUUM @ RETAIN 0 HOURS");
        await RunAsync("ALTER TABLE @ RENAME TO @_new");
        await RunAsync("CREATE TABLE @ (n INT)");
        await cluster.FailsAsync(Own("ALTER TABLE @ RENAME TO @_NEW"), "already exists");
        Assert.Equal(Start, await RowsAsync("FROM @_new ORDER BY id"));
        Assert.Equal(["shop"], (await cluster.FindAsync(Own("@_new")))!.PartitionBy);
    }

    /// <summary>The others commit after the statement has written its files. The rows show which serial order it got.</summary>
    [LongestTheory]
    [InlineData("INSERT INTO @ VALUES (4, 'a', 0)", "1,a,11; 2,a,21; 3,b,NULL; 4,a,0")]
    [InlineData("INSERT INTO @ VALUES (4, 'a', 0); OPTIMIZE @; INSERT INTO @ VALUES (5, 'a', 0); OPTIMIZE @",
        "1,a,11; 2,a,21; 3,b,NULL; 4,a,0; 5,a,0")]
    [InlineData("INSERT INTO @ VALUES (4, 'a', 0); OPTIMIZE @; VACUUM @ RETAIN 0 HOURS", "1,a,11; 2,a,21; 3,b,NULL; 4,a,1")]
    [InlineData("UPDATE @ SET n = 2 * n", "1,a,21; 2,a,41; 3,b,NULL")]
    [InlineData("UPDATE @ SET shop = 'a', n = 0 WHERE id = 3", "1,a,11; 2,a,21; 3,a,1")]
    [InlineData("INSERT INTO @ SELECT 4, shop, n FROM @ WHERE id = 1", "1,a,11; 2,a,21; 3,b,NULL; 4,a,11")]
    [InlineData("INSERT INTO @ VALUES (4, 'a', 1); UPDATE @ SET n = (SELECT sum(n) FROM @) WHERE id = 3", "1,a,11; 2,a,21; 3,b,31; 4,a,2")]
    public async Task Update_BesideOtherWriters_TakesEffectOnce_InASerialOrder(string others, string rows)
    {
        var order = StatementRetryTests.Order(Own("UPDATE @ SET n = n + 1 WHERE shop = 'a'"));
        var grains = Enumerable.Range(0, 2).Select(_ => cluster.Client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid())).ToList();
        var prepared = await Task.WhenAll(grains.Select(grain => StatementRetryTests.AskAsync(grain, order)));
        foreach (var other in others.Split(';'))
            await RunAsync(other);

        var ends = await Task.WhenAll(
            grains.Zip(prepared, (grain, one) => StatementRetryTests.AskAsync(grain, order with { Permit = one.Attempt })));

        Assert.All(ends, end => Assert.Null(end.Error));
        Assert.Equal((ends[0].Result!.Message, rows), (ends[1].Result!.Message, await RowsAsync()));
    }

    private string Own(string text) => text.Replace("@", _name, StringComparison.Ordinal);

    private Task<SqlStatementResult> RunAsync(string statement) => cluster.ExecuteAsync(Own(statement));

    private Task<string> RowsAsync(string query = "FROM @ ORDER BY id") => cluster.RowsAsync(Own(query));
}
