using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Tests views in DuckDB's SQL, as a transaction of a PostgreSQL client reads them.</summary>
[Collection(nameof(SqlCluster))]
public sealed class ViewClockTests(SqlCluster cluster)
{
    [LongTheory]
    [InlineData("SELECT CURRENT_TIMESTAMP AS t", "t")]
    [InlineData("SELECT transaction_timestamp() AS t, * FROM range(1)", "t")]
    [InlineData("SELECT 1, now() -- unnamed", "now()")]
    [InlineData("SELECT current_timestamp", "current_timestamp")]
    [InlineData("SELECT s.current_timestamp AS t FROM (SELECT now() AS current_timestamp) s", "t")]
    public async Task View_HasTheTimeOfTheTransaction_AndKeepsItsColumnNames(string definition, string column)
    {
        var view = $"v{Guid.NewGuid():N}";
        await cluster.ExecuteAsync($"CREATE VIEW {view} AS {definition}");
        var query = SqlQuery.FromText($"""SELECT year({view}."{column}")::INT FROM {view}""");
        query.Moment = new(new DateTimeOffset(2001, 6, 1, 0, 0, 0, TimeSpan.Zero), null, ReadsOnlyTables: false);

        Assert.Equal([2001], await cluster.Client.Sql.QueryAsync<int>(query, Token));
        await cluster.ExecuteAsync($"DROP VIEW {view}");
    }
}
