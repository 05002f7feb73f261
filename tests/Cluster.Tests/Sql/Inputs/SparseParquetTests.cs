using Cluster.Tests.Sql.Splitting;

namespace Cluster.Tests.Sql.Inputs;

[Collection(nameof(SplittingCluster))]
public sealed class SparseParquetTests(SplittingCluster cluster) : InputTests(cluster)
{
    /// <summary>Two row groups, most of whose bytes are in the column <c>wide</c>.</summary>
    private const string Rows =
        "SELECT id % 7 * 2 AS small, sha256(id::VARCHAR) AS wide, id, [id % 3] AS tags, 1 AS p FROM range(130000) r(id)";

    [LongestTheory]
    [InlineData("@", "SELECT count(*) FROM (SELECT DISTINCT * EXCLUDE (id) FROM @)")]
    [InlineData("@", "SELECT id FROM @ t(a, b) WHERE b LIKE '000%'")]
    [InlineData("'store://main/@'", "SELECT id FROM @ NATURAL JOIN (SELECT sha256('7') AS wide)")]
    [InlineData("'store://main/@/all.parquet'", "SELECT max(COLUMNS(*)) FROM @")]
    [InlineData("read_parquet('store://main/@/*')", "FROM @ WHERE id = 129999")]
    [InlineData("@", "SELECT id::VARCHAR FROM @ UNION ALL SELECT #2 FROM @ WHERE id = 129999")]
    [InlineData("@", "SELECT max(#2) FROM @", 10_000)]
    public async Task LargeFile_IsFetchedByColumns_UntilAQueryNeedsAll(string from, string needsAll, int textLength = 0)
    {
        var name = await new TestTable(Fixture).CreateAsync(Rows, "p", "p");
        var (before, length) = (FetchedBytes, new FileInfo($"{Fixture.StoreFolder}/{name}/all.parquet").Length);
        var comparison = new SplitAndWhole(Fixture, Fixture.StoreFolder)
        {
            NeedsValues = true,
            ForCluster = text => text.Replace(name, Named(from), StringComparison.Ordinal),
        };

        await comparison.CompareAsync(Named("SELECT count(*) FROM @"));
        Assert.InRange(FetchedBytes - before, 1, length / 100);
        var plan = await comparison.CompareAsync(Named("SELECT tags, sum(id) FROM @ WHERE small = 4 GROUP BY 1"));
        Assert.True(plan.IsSplit, plan.Reason);
        Assert.InRange(FetchedBytes - before, 1, length / 4);
        await comparison.CompareAsync(Named(needsAll).PadLeft(textLength));
        Assert.InRange(FetchedBytes - before, length / 2, 3 * length);

        string Named(string text) => text.Replace("@", name, StringComparison.Ordinal);
    }
}
