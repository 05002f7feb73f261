using Cluster.Silo;
using Cluster.Silo.Sql;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Tests.Sql.Inputs;

namespace Cluster.Tests.Sql.Splitting;

[Collection(nameof(SplittingCluster))]
public sealed class SplitCostTests(SplittingCluster cluster) : InputTests(cluster)
{
    [LongTheory]
    [InlineData("trips/0.parquet", false, true)]
    [InlineData("trips", false, false)]
    [InlineData("trips", true, true)]
    public async Task Query_WhosePartsWouldRepeatHalfTheReading_IsSplitOnlyOnRequest(string other, bool isRequested, bool isSplit)
    {
        var text = $"SELECT count(*) FROM 'trips' WHERE id IN (SELECT id FROM '{other}')";

        var split = SplitQuery.Create(await AnalyseAsync(text), new Sharing(3, 1, 1000, isRequested), out var obstacle);

        Assert.True(isSplit == (split is not null), obstacle);
    }

    [LongTheory]
    [InlineData(63, 2, null, 1)]
    [InlineData(100, 2, null, 6)]
    [InlineData(500, 32, null, 1)]
    [InlineData(1024, 32, null, 8)]
    [InlineData(100_000, 32, null, 125)]
    [InlineData(1, 32, 64, 2)]
    [InlineData(0, 32, 0, 125)]
    public void Query_On125Silos_GetsAsManyAsItsInputPaysFor(long mebibytes, int threads, int? splitMebibytes, int silos)
    {
        var options = new ClusterSqlOptions { Threads = threads, SplitBytes = splitMebibytes << 20 };

        Assert.Equal(silos, SplitChooser.SharingFor(mebibytes << 20, 125, 1, options)?.Silos ?? 1);
    }

    [LongTheory]
    [InlineData("count(*)", 0, 0)]
    [InlineData("sum(delay)", 0.01, 0.2)]
    [InlineData("*", 1, 1)]
    public async Task Input_OfAParquetQuery_IsItsColumns(string columns, double min, double max)
    {
        var query = (await AnalyseAsync($"SELECT {columns} FROM 'trips'")).Query;

        Assert.InRange(PartitionedTable.UsedOf(query) / PartitionedTable.TotalOf(query), min, max);
    }

    [LongTheory]
    [InlineData("a.delay > 0", 0, true)]
    [InlineData("a.delay > 0", 1 << 20, false)]
    [InlineData("a.tags = b.tags", 0, false)]
    [InlineData("a.id IN (SELECT 7)", 0, false)]
    public async Task ParquetJoin_ByDefault_IsExchangedWhereThatIsCheap(string condition, long partBytes, bool isExchanged)
    {
        var query = await AnalyseAsync($"SELECT count(*) FROM 'trips' a, 'trips/*.parquet' b WHERE a.id = b.id AND {condition}");

        var split = SplitQuery.Create(query, new Sharing(6, 1, 1000, ExchangesAll: false) { PartBytes = partBytes }, out _);

        Assert.Equal(isExchanged, split?.SharedSteps.Count == 2);
    }

    [LongFact]
    public void EqualFiles_MakeOnePartForEachSilo()
    {
        var table = new TableFiles("read_parquet", ["*"], [.. Enumerable.Range(0, 20).Select(i => new InputFile($"{i}", 1000))]);

        Assert.Equal([3, 4, 3, 3, 4, 3], InputPart.Divide(table, 6).Select(part => part.IsRest ? 20 - part.Files.Count : part.Files.Count));
    }

    [LongFact]
    public async Task Analysis_IsReused_UntilAFileOrAParameterChanges()
    {
        using var folder = new TemporaryFolder();
        var (text, file) = ($"SELECT *, $p AS p FROM '{folder.Path}/*.parquet'", folder.File("1.parquet"));
        ExchangeTests.Write(file, "SELECT 1 AS a");
        Assert.Equal("a INTEGER, p INTEGER in 1", await ReusedAsync(1));
        Assert.Equal("a INTEGER, p BOOLEAN in 1", await ReusedAsync(true));

        // The length and the time of the last write stay the same.
        var written = File.GetLastWriteTimeUtc(file);
        ExchangeTests.Write(file, "SELECT 1 AS b");
        File.SetLastWriteTimeUtc(file, written);
        Assert.Equal("b", (await AnalyseAsync(text, 1)).Columns[0].Name);
        Assert.Equal("b INTEGER, p INTEGER in 1", await ReusedAsync(1));

        File.Copy(file, folder.File("2.parquet"));
        Assert.Equal("b INTEGER, p INTEGER in 2", await ReusedAsync(1));

        async Task<string> ReusedAsync(object parameter)
        {
            QueryAnalysis? last = null;
            await SqlCluster.UntilAsync(async () => last?.Id == (last = await AnalyseAsync(text, parameter)).Id, Token);
            return $"{string.Join(", ", last!.Columns)} in {PartitionedTable.Find(last.Query)!.Files.Files.Count}";
        }
    }

    private async Task<QueryAnalysis> AnalyseAsync(string text, object? parameter = null)
    {
        var query = SqlQuery.FromText(text, parameter is null ? null : new Dictionary<string, object?> { ["p"] = parameter });
        var question = new SqlQuestion(text, query.ParameterBytes(), QueryFiles.Folder, 1);
        var frame = await Services<QueryWorkers>()[0].AskAsync(question, request => request with { AnalyseFrom = 0 }, Token);
        return QueryAnalysis.Read(frame.Content);
    }
}
