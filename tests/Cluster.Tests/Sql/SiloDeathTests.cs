using Cluster.Silo.Sql.Parts;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.TestingHost;

namespace Cluster.Tests.Sql;

public sealed class SiloDeathTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Query_WhoseSiloDies_IsAnsweredByAnother()
    {
        await using var cluster = new SqlCluster { LosesASilo = true };
        await cluster.InitializeAsync();

        var running = cluster.Client.Sql.QueryAsync<long>($"SELECT count(*) FROM range(200000000) WHERE hash(range) % 2 < 2", Token);
        await SqlCluster.UntilAsync(() => cluster.Running > 0, Token);
        await cluster.Silos.KillSiloAsync(cluster.Silos.Silos.Single(silo => SqlCluster.Workers(silo) > 0), Token);

        Assert.Equal([200_000_000L], await running);
    }

    /// <summary>Kills a silo while it reads its part, or while it holds rows that the next step needs.</summary>
    [LongestTheory]
    [InlineData(true, "SELECT count(*), sum(delay * (range % 7)) FROM 'flights-200k.parquet', range(350)",
        "SELECT count(*) * 350, sum(delay) * 1050 FROM 'flights-200k.parquet'")]
    [InlineData(
        false,
        "SELECT sum(m), sum(n) FROM (SELECT distance, mad(delay) AS m, count(*) AS n FROM 'flights.csv', range(2000) GROUP BY distance)",
        "SELECT sum(m), sum(n) * 2000 FROM (SELECT distance, mad(delay) AS m, count(*) AS n FROM 'flights.csv' GROUP BY distance)")]
    public async Task SplitQuery_OfWhichASiloDies_GivesItsAnswer(bool isTheOneAsked, string text, string whole)
    {
        await using var cluster = new SplittingCluster { LosesASilo = true };
        await cluster.InitializeAsync();
        var running = AskAsync(cluster, text);
        await SqlCluster.UntilAsync(() => cluster.Silos.Silos.All(silo => SqlCluster.Workers(silo) > 0), Token);
        var asked = await AskedAsync(cluster);
        await SqlCluster.UntilAsync(
            () => isTheOneAsked || cluster.Silos.Silos.All(silo => silo.ServiceProvider.GetRequiredService<RowsFetcher>().Files > 0),
            Token);
        await cluster.Silos.KillSiloAsync(cluster.Silos.Silos.Single(silo => silo.SiloAddress.Equals(asked) == isTheOneAsked), Token);

        var table = await running;
        Assert.Equal(string.Join(' ', (await AskAsync(cluster, whole)).Rows[0]), string.Join(' ', table.Rows[0]));

        // The surviving silo runs all parts, including those that the other had finished.
        Assert.Single(table.Plan!.Parts.Select(part => part.Silo).Distinct());
    }

    private static Task<SqlTable> AskAsync(SqlCluster cluster, string text)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = QueryFiles.Folder;
        return cluster.Client.Sql.QueryAsync(query, Token);
    }

    private static async Task<SiloAddress> AskedAsync(SqlCluster cluster)
    {
        while (true)
        {
            try
            {
                var grains = await cluster.Silos.Client.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics();
                return grains.Single(grain => grain.GrainType.Contains("SqlQueryGrain", StringComparison.Ordinal)).SiloAddress;
            }
            catch (TimeoutException) when (!Token.IsCancellationRequested)
            {
                // The client's timeout is 2 s so that it detects a killed silo quickly. A busy silo may take longer.
            }
        }
    }
}
