using Cluster.Sql;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

public sealed class StatementLimitTests
{
    [LongFact]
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

        await ada.ExecuteAsync($"COPY orders TO {open.File("a.csv")}", Token);
        var outside = await Assert.ThrowsAsync<SqlFailedException>(() => ada.ExecuteAsync($"COPY orders TO {closed.File("a.csv")}", Token));
        var large = await Assert.ThrowsAsync<SqlFailedException>(
            () => ada.ExecuteAsync($"INSERT INTO orders SELECT hash(range) >> 33 FROM range(500000)", Token));

        Assert.Contains("Cluster:Files:WritableFolders", outside.Message, StringComparison.Ordinal);
        Assert.Contains("writes more than 1 MiB", large.Message, StringComparison.Ordinal);
        Assert.Equal([1], await reports.QueryAsync<int>($"FROM orders", Token));

        async Task<ClusterSql> ConnectAsync(string program) => (await silos.StartClientAsync(settings: certificates.Issue(program))).Sql;
    }
}
