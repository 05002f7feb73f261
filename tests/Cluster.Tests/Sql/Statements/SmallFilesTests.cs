using System.Text.Json.Nodes;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;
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

    [Fact]
    public async Task SingleInserts_OfDoubles_HaveBounds_OnlyIfTheyAreFinite()
    {
        await cluster.ExecuteAsync("CREATE TABLE drops (x DOUBLE)");
        foreach (var value in (string[])["1.5", "'NaN'", "'inf'", "0.1::DOUBLE + 0.2", "NULL"])
            await cluster.ExecuteAsync($"INSERT INTO drops VALUES ({value}::DOUBLE)");

        var table = await cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<TableCatalog>().ReadAsync("drops", null, Token);
        var highest = table.Files.Select(file => (double?)JsonNode.Parse(file.Statistics!)!["maxValues"]?["x"]);
        Assert.Equal([1.5, null, null, 0.30000000000000004, null], highest);
    }

    [LongFact]
    public async Task Update_OfOneRow_DividesItsFile_SoThatTheNextRewritesOnePiece()
    {
        await cluster.ExecuteAsync("CREATE TABLE ledger AS SELECT range AS id, hash(range) % 1000 AS cents FROM range(500000)");
        await cluster.ExecuteAsync("UPDATE ledger SET cents = 0");
        Assert.Contains("of 1 files", await PlanAsync("ledger"), StringComparison.Ordinal);

        await cluster.ExecuteAsync("UPDATE ledger SET cents = 1 WHERE id = 7");
        await cluster.ExecuteAsync("UPDATE ledger SET cents = 2 WHERE id = 400000");

        Assert.Matches("Skipped [1-9] of [2-9] files", await PlanAsync("ledger WHERE id = 7"));
        Assert.Equal("500000,500000,3", await cluster.RowsAsync("SELECT count(*), count(DISTINCT id), sum(cents) FROM ledger"));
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
