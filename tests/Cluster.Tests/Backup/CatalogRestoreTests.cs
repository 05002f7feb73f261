using Cluster.Backup;
using Cluster.Sql;
using Cluster.Tests.Sql;

namespace Cluster.Tests.Backup;

public sealed class CatalogRestoreTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Restore_WithoutTables_BringsBackNamesAndViews_AndLeavesTheFilesAsTheyAre()
    {
        using var store = new TemporaryFolder();
        using var folder = new TemporaryFolder();
        await using var cluster = await RestartingCluster.StartAsync(
            1, new() { ["Cluster:Stores:main:Url"] = store.Path, ["Cluster:Sql:Worker"] = QueryFiles.Worker });
        await RunAsync(
            "CREATE TABLE kept AS SELECT 1 AS n", "CREATE VIEW total AS SELECT sum(n)::INT FROM kept", "CREATE TABLE gone (n INT)");
        await cluster.Client.Backups.Without(BackupParts.Tables).CreateAsync(folder.File("backup"), cancellationToken: Token);
        await RunAsync("INSERT INTO kept VALUES (2)", "DROP VIEW total", "DROP TABLE gone", "CREATE TABLE later AS SELECT 5");

        await Assert.ThrowsAsync<ClusterException>(() => cluster.Client.Backups.RestoreAsync(folder.File("backup"), false, 0, null, Token));
        await cluster.RestoreAsync(folder.File("backup"), replace: true);

        Assert.Equal(["gone", "kept", "total"], (await cluster.Client.Tables.ListAsync(Token)).Select(table => table.Name));
        var missing = await Assert.ThrowsAsync<SqlFailedException>(() => RunAsync("INSERT INTO gone VALUES (1)"));
        Assert.Contains("restore the store too", missing.Message, StringComparison.Ordinal);
        await RunAsync(
            "INSERT INTO kept VALUES (4)", "DROP TABLE gone", "CREATE TABLE gone AS SELECT 8", "CREATE TABLE later AS SELECT 6",
            "CREATE TABLE found LOCATION 'store://main/tables/later'");
        Assert.Equal([[5, 6, 7, 8]], (await cluster.Client.Sql.QueryAsync($"FROM found, later, total, gone", Token)).Rows);

        async Task RunAsync(params string[] statements)
        {
            foreach (var statement in statements)
                await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);
        }
    }
}
