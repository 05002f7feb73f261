using Cluster.Sql;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

public sealed class StatementLimitTests
{
    [LongestFact]
    public async Task Statement_WithMorePartitionsThanFitInMemory_WritesOneFileForEach()
    {
        using var store = new TemporaryFolder();
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new()
        {
            ["Cluster:Stores:main:Url"] = store.Path,
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
            ["Cluster:Sql:MemoryBytes"] = $"{64 << 20}",
            ["Cluster:Sql:Threads"] = "2",
        });
        var sql = (await silos.StartClientAsync()).Sql;

        await sql.ExecuteAsync(
            $"CREATE TABLE spread PARTITIONED BY (p) AS SELECT range::DOUBLE AS n, nullif(range % 400, 0) AS p FROM range({8000})", Token);
        var many = await Assert.ThrowsAsync<SqlFailedException>(
            () => sql.ExecuteAsync($"INSERT INTO spread SELECT 1, range FROM range(10001)", Token));

        Assert.Equal(400, Directory.GetFiles(store.Path, "*.parquet", SearchOption.AllDirectories).Length);
        Assert.Equal(
            Enumerable.Range(0, 8000),
            await sql.QueryAsync<int>($"SELECT n::INT FROM spread WHERE n % 400 = coalesce(p, 0) ORDER BY n", Token));
        Assert.Contains("at most 10,000", many.Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Statements_StayWithinAccessRulesFoldersAndSize()
    {
        using var store = new TemporaryFolder();
        using var open = new TemporaryFolder();
        using var closed = new TemporaryFolder();
        using var certificates = new TestCertificates();
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Stores:main:Url"] = store.Path,
            ["Cluster:Files:WritableFolders:0"] = open.Path,
            ["Cluster:Sql:Worker"] = QueryFiles.Worker,
            ["Cluster:Sql:SpillBytes"] = "1048576",
            ["Cluster:Access:ada"] = "developer",
            ["Cluster:Access:reports"] = "sql",
            ["Cluster:Access:billing"] = "sql, files:main/tables/bills*",
        });
        var (ada, reports, billing) = (await ConnectAsync("ada"), await ConnectAsync("reports"), await ConnectAsync("billing"));
        await ada.ExecuteAsync($"CREATE TABLE orders LOCATION 'store://main/orders' AS SELECT 1 AS n", Token);
        await billing.ExecuteAsync($"CREATE TABLE bills AS FROM orders", Token);
        await billing.ExecuteAsync($"CREATE VIEW bills_due AS FROM bills", Token);
        string[] denied =
        [
            "CREATE TABLE other (n INT)", "CREATE VIEW other AS SELECT 1", "CREATE OR REPLACE TABLE orders (n INT)", "DROP TABLE orders",
            "INSERT INTO orders VALUES (2)", "OPTIMIZE orders", "VACUUM orders", "CREATE TABLE bills2 LOCATION 'store://main/orders'",
            "CREATE OR REPLACE TABLE orders LOCATION 'store://main/tables/bills'", "COPY orders TO 'store://main/a.csv'",
            $"COPY orders TO '{open.File("a.csv")}'",
        ];

        foreach (var statement in denied)
        {
            await Assert.ThrowsAsync<AccessDeniedException>(() => billing.ExecuteAsync(SqlQuery.FromText(statement), Token));
            await Assert.ThrowsAsync<AccessDeniedException>(() => reports.ExecuteAsync(SqlQuery.FromText(statement), Token));
        }

        await LoseNameAsync("bills_a", "DROP TABLE IF EXISTS bills_a");
        await LoseNameAsync("bills_b", "CREATE OR REPLACE TABLE bills_b LOCATION 'store://main/tables/bills'");
        await ada.ExecuteAsync($"COPY orders TO {open.File("a.csv")}", Token);
        var outside = await Assert.ThrowsAsync<SqlFailedException>(() => ada.ExecuteAsync($"COPY orders TO {closed.File("a.csv")}", Token));
        var large = await Assert.ThrowsAsync<SqlFailedException>(
            () => ada.ExecuteAsync($"INSERT INTO orders SELECT hash(range) >> 33 FROM range(500000)", Token));

        Assert.Contains("Cluster:Files:WritableFolders", outside.Message, StringComparison.Ordinal);
        Assert.Contains("writes more than 1 MiB", large.Message, StringComparison.Ordinal);
        Assert.Equal([1], await reports.QueryAsync<int>($"FROM orders", Token));

        // Another program's table takes the name while the statement waits for its permit.
        async Task LoseNameAsync(string name, string statement)
        {
            var client = await silos.StartClientAsync(settings: certificates.Issue("billing"));
            var (grain, order) = (client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid()), StatementRetryTests.Order(statement));
            var prepared = await StatementRetryTests.AskAsync(grain, order);
            await ada.ExecuteAsync(SqlQuery.FromText($"CREATE TABLE {name} LOCATION 'store://main/orders'"), Token);
            var end = await StatementRetryTests.AskAsync(grain, order with { Permit = prepared.Attempt });
            Assert.Contains("main/orders", end.Error, StringComparison.Ordinal);
        }

        async Task<ClusterSql> ConnectAsync(string program) => (await silos.StartClientAsync(settings: certificates.Issue(program))).Sql;
    }
}
