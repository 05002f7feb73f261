using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Tests.Sql.Inputs;

namespace Cluster.Tests.Sql.Splitting;

[Collection(nameof(SplittingCluster))]
public sealed class SplitCostTests(SplittingCluster cluster) : InputTests(cluster)
{
    [Theory]
    [InlineData("trips/0.parquet", false, true)]
    [InlineData("trips", false, false)]
    [InlineData("trips", true, true)]
    public async Task Query_WhosePartsWouldRepeatHalfTheReading_IsSplitOnlyOnRequest(string other, bool isRequested, bool isSplit)
    {
        var text = $"SELECT count(*) FROM 'trips' WHERE id IN (SELECT id FROM '{other}')";
        var question = new SqlQuestion(text, SqlQuery.FromText(text).ParameterBytes(), QueryFiles.Folder, 1);
        var analysis = await Services<QueryWorkers>()[0].AskAsync(question, request => request with { AnalyseFrom = 0 }, Token);

        var split = SplitQuery.Create(QueryAnalysis.Read(analysis.Content), new Sharing(3, 1, 1000, isRequested), out var obstacle);

        Assert.True(isSplit == (split is not null), obstacle);
    }
}
