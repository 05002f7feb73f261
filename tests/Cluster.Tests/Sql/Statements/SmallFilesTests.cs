using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class SmallFilesTests(SqlCluster cluster)
{
    [Fact]
    public async Task SingleInserts_LeaveFewFiles_WithTheRowsInOrder_AndKeepTheirVersions()
    {
        await cluster.ExecuteAsync("CREATE TABLE trickle (n INT)");
        var versions = new List<long?>();
        for (var n = 0; n < 20; n++)
            versions.Add((await cluster.ExecuteAsync($"INSERT INTO trickle VALUES ({n})")).Version);

        Assert.Contains("of 2 files of trickle", await PlanAsync("trickle"), StringComparison.Ordinal);
        Assert.Equal(string.Join("; ", Enumerable.Range(0, 20)), await cluster.RowsAsync("FROM trickle"));
        Assert.Equal("11", await cluster.RowsAsync($"SELECT count(*) FROM trickle AT (VERSION => {versions[10]})"));
    }

    [LongestFact]
    public async Task Inserts_OfSeveralClientsIntoPartitions_KeepEachRowOnce_BesideDeletes()
    {
        await cluster.ExecuteAsync("CREATE TABLE crowded (n INT, part INT) PARTITIONED BY (part)");

        await Task.WhenAll(Enumerable.Range(0, 3).Select(async client =>
        {
            foreach (var n in Enumerable.Range(100 * client, 10))
            {
                await cluster.ExecuteAsync($"INSERT INTO crowded VALUES ({n}, 0), ({n}, 1)");
                if (n % 5 == 4)
                    await cluster.ExecuteAsync($"DELETE FROM crowded WHERE n = {n - 1}");
            }
        }));

        Assert.Equal("48,24,0", await cluster.RowsAsync("SELECT count(*), count(DISTINCT n), count(*) FILTER (n % 5 = 3) FROM crowded"));
        Assert.Contains("OPTIMIZE", await cluster.RowsAsync("DESCRIBE HISTORY crowded"), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Table_InALocationOfTheUser_IsLeftAsItIs()
    {
        await cluster.ExecuteAsync("CREATE TABLE lent (n INT) LOCATION 'store://main/lent'");
        for (var n = 0; n < 11; n++)
            await cluster.ExecuteAsync($"INSERT INTO lent VALUES ({n})");

        Assert.Contains("of 11 files of lent", await PlanAsync("lent"), StringComparison.Ordinal);
    }

    private async Task<string> PlanAsync(string table) =>
        (await cluster.Client.Sql.QueryAsync(SqlQuery.FromText($"FROM {table}"), Token)).Plan!.Reason;
}
