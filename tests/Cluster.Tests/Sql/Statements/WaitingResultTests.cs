using Cluster.Client;
using Cluster.Sql;
using static Cluster.Tests.Sql.Statements.SqlSteps;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Takes all the turns of this process, so it runs alone.</summary>
[Collection(nameof(WaitingResultTests))]
[CollectionDefinition(nameof(WaitingResultTests), DisableParallelization = true)]
public sealed class WaitingResultTests(SqlCluster cluster) : IClassFixture<SqlCluster>
{
    /// <summary>A discarded result would make the query run again, and wait at the end of the queue again.</summary>
    [LongestFact]
    public async Task Result_ThatWaitsLongForItsTurn_IsKept()
    {
        await cluster.RowsAsync("SELECT 1");
        var stuck = new TaskCompletionSource<bool>();
        var began = 0;
        var blockers = Enumerable.Range(0, 20).Select(_ => BulkTransfers.RunAsync(Block, Token)).ToList();
        var query = SqlQuery.FromText("SELECT epoch_ms(now()), repeat('x', 1000000) || range FROM range(3)");

        var reading = cluster.Client.Sql.QueryAsync(query, Token);
        await Eventually.TrueAsync(() => Volatile.Read(ref began) == blockers.Count, "the last blocked call has its turn");
        var released = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        stuck.SetResult(true);

        Assert.All((await reading).Rows, row => Assert.True((long)row[0]! < released, "The query ran again."));
        await Task.WhenAll(blockers);

        Task<bool> Block()
        {
            Interlocked.Increment(ref began);
            return stuck.Task;
        }
    }
}
