namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class ViewColumnsTests(SqlCluster cluster)
{
    [LongFact]
    public async Task Listing_AfterAViewsTableChanges_HasTheNewColumnsOrTheError()
    {
        await cluster.ExecuteAsync("CREATE TABLE growing AS SELECT 1 a");
        await cluster.ExecuteAsync("CREATE VIEW growing_inner AS FROM \"Growing\"");
        await cluster.ExecuteAsync("CREATE VIEW growing_outer AS FROM growing_inner");
        Assert.Equal("a INTEGER", await ColumnsAsync());

        await cluster.ExecuteAsync("CREATE OR REPLACE TABLE growing AS SELECT 'x' a, 2 b");
        Assert.Equal("a VARCHAR, b INTEGER", await ColumnsAsync());

        await cluster.ExecuteAsync("DROP TABLE growing");
        Assert.Empty(await ColumnsAsync());
        Assert.Contains("Growing", (await cluster.FindAsync("growing_outer"))!.Error, StringComparison.Ordinal);

        async Task<string> ColumnsAsync() =>
            string.Join(", ", (await cluster.FindAsync("growing_outer"))!.Columns.Select(column => $"{column.Name} {column.Type}"));
    }
}
