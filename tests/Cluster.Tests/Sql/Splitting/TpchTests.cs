using System.Globalization;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>
/// Runs the 22 TPC-H queries over generated tables, at the scale factor <c>CLUSTER_TPCH_SCALE</c>. DuckDB is the reference, because the
/// official answers require the official data.
/// </summary>
[Collection(nameof(ExchangingCluster))]
public sealed class TpchTests(ExchangingCluster cluster)
{
    private static readonly double Scale = double.Parse(
        Environment.GetEnvironmentVariable("CLUSTER_TPCH_SCALE") ?? "0.01", CultureInfo.InvariantCulture);

    [LongestFact]
    public async Task Queries_GiveTheAnswersOfOneDuckDb()
    {
        using var folder = new TemporaryFolder();
        WriteTables(folder);
        var both = new SplitAndWhole(cluster, folder.Path) { NeedsValues = true };
        Assert.Equal(22, Tpch.Queries.Count);
        await Assert.AllAsync(Tpch.Queries, async query =>
        {
            var plan = await both.CompareAsync(query.Text, isOrdered: true);
            Assert.True(plan.IsSplit != query.Name.EndsWith(" whole", StringComparison.Ordinal), plan.Reason);
        });
    }

    private static void WriteTables(TemporaryFolder folder)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = Tpch.WriteTables(folder.Path, Scale);
        command.ExecuteNonQuery();
    }
}
