using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

[Collection(nameof(SqlCluster))]
public sealed class StatementRetryTests(SqlCluster cluster)
{
    [LongFact]
    public async Task Statement_WhoseAnswerIsLost_TakesEffectOnce()
    {
        var created = await LoseFirstAnswerAsync("CREATE TABLE retried AS SELECT 1 AS n");
        var inserted = await LoseFirstAnswerAsync("INSERT INTO retried VALUES (2), (3)");
        await LoseFirstAnswerAsync("CREATE OR REPLACE TABLE retried AS SELECT 10 * n AS n FROM retried");
        await LoseFirstAnswerAsync("CREATE VIEW retried_view AS FROM retried");

        Assert.Equal((0, 1, 2), (created.Version, inserted.Version, inserted.Rows));
        Assert.Equal("10; 20; 30", await cluster.RowsAsync("FROM retried_view ORDER BY n"));
        await LoseFirstAnswerAsync("DROP TABLE retried", meanwhile: "CREATE TABLE retried AS SELECT 4 AS n");
        Assert.Equal("4", await cluster.RowsAsync("FROM retried"));
    }

    [LongFact]
    public async Task Attempts_ThatBothHaveAPermit_InsertOnce()
    {
        await cluster.ExecuteAsync("CREATE TABLE raced (n INT)");
        var order = Order("INSERT INTO raced VALUES (1)");
        ISqlStatementGrain[] grains = [NewGrain(), NewGrain()];
        var prepared = await Task.WhenAll(grains.Select(grain => AskAsync(grain, order)));
        Assert.Equal("", await cluster.RowsAsync("FROM raced"));

        var ends = await Task.WhenAll(grains.Zip(prepared, (grain, progress) => AskAsync(grain, order with { Permit = progress.Attempt })));

        Assert.All(ends, end => Assert.Equal(1, end.Result!.Version));
        Assert.Equal("1", await cluster.RowsAsync("FROM raced"));
    }

    [LongFact]
    public async Task Copy_WhoseAnswerIsLost_IsUnknown_AndNotRepeated()
    {
        const string Counter = "'store://main/counter.parquet'";
        await cluster.ExecuteAsync($"COPY (SELECT 0 AS n) TO {Counter}");

        await Assert.ThrowsAsync<OutcomeUnknownException>(
            () => LoseFirstAnswerAsync($"COPY (SELECT n + 1 FROM {Counter} t(n)) TO {Counter}"));

        Assert.Equal("1", await cluster.RowsAsync($"FROM {Counter}"));
    }

    [LongFact]
    public async Task Retry_ThatFailsAfterAnEarlierPermit_IsUnknown()
    {
        await cluster.ExecuteAsync("CREATE TABLE doubted (n INT)");

        await Assert.ThrowsAsync<OutcomeUnknownException>(
            () => LoseFirstAnswerAsync("INSERT INTO doubted VALUES (1)", meanwhile: "DROP TABLE doubted"));
    }

    [LongFact]
    public async Task Statement_CanceledBeforeItsPermit_LeavesNoTableAndNoFiles()
    {
        var grain = NewGrain();
        await AskAsync(grain, Order("CREATE TABLE canceled AS SELECT 1 AS n"));
        var file = Assert.Single(Directory.GetFiles(Path.Combine(cluster.StoreFolder, "tables", "canceled")));

        await grain.CancelAsync(Token);

        await SqlCluster.UntilAsync(() => !File.Exists(file), Token);
        Assert.Null(await cluster.FindAsync("canceled"));
    }

    [LongFact]
    public async Task Replacement_ThatWouldLoseAnAppend_Fails()
    {
        await cluster.ExecuteAsync("CREATE TABLE contested AS SELECT 1 AS n");
        var (grain, order) = (NewGrain(), Order("CREATE OR REPLACE TABLE contested AS SELECT -n AS n FROM contested"));
        var prepared = await AskAsync(grain, order);
        await cluster.ExecuteAsync("INSERT INTO contested VALUES (2)");

        var end = await AskAsync(grain, order with { Permit = prepared.Attempt });

        Assert.Contains("another writer", end.Error, StringComparison.Ordinal);
        Assert.Equal("1; 2", await cluster.RowsAsync("FROM contested ORDER BY n"));
    }

    [LongestFact]
    public async Task Statement_WhoseSiloDies_IsCommittedByAnother()
    {
        await using var silos = new SqlCluster { LosesASilo = true };
        await silos.InitializeAsync();

        var running = silos.ExecuteAsync("CREATE TABLE survived AS SELECT count(*) AS n FROM range(200000000) WHERE hash(range) % 2 < 2");
        await SqlCluster.UntilAsync(() => silos.Running > 0, Token);
        await silos.Silos.KillSiloAsync(silos.Silos.Silos.Single(silo => SqlCluster.Workers(silo) > 0), Token);

        Assert.Equal(0, (await running).Version);
        Assert.Equal("200000000", await silos.RowsAsync("FROM survived"));
    }

    internal static StatementOrder Order(string text) => new(
        Guid.NewGuid(), new SqlQuestion(text, SqlQuery.FromText(text).ParameterBytes(), QueryFiles.Folder, int.MaxValue),
        StatementPurpose.Execute);

    internal static Task<StatementProgress> AskAsync(ISqlStatementGrain grain, StatementOrder order) =>
        ClusterSql.PollAsync(wait => grain.RunAsync(order, wait, Token), Token);

    private ISqlStatementGrain NewGrain() => cluster.Client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());

    /// <summary>Runs a statement as if its silo crashed right after the commit: the next call reaches a fresh grain.</summary>
    private async Task<SqlStatementResult> LoseFirstAnswerAsync(string statement, string? meanwhile = null)
    {
        var (grain, isLost) = (NewGrain(), false);
        var end = await StatementCall.RunAsync(
            async (order, wait) =>
            {
                var progress = await grain.RunAsync(order, wait, Token);
                if (isLost || progress?.Result is null)
                    return progress;

                (grain, isLost) = (NewGrain(), true);
                await (meanwhile is null ? Task.CompletedTask : cluster.ExecuteAsync(meanwhile));
                return null;
            },
            Order(statement), Token);
        Assert.Null(end.Error);
        return end.Result!;
    }
}
