using Cluster.Sql;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Tests split queries that end without a result.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class SharedQueryEndTests(SplittingCluster cluster)
{
    private readonly SplitAndWhole _both = new(cluster);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Cancelling_StopsAllSilos()
    {
        using var cancelling = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var endless = AskAsync("SELECT sum(hash(id, a.range, b.range)) FROM 'trips', range(1000000) a, range(1000000) b", cancelling.Token);
        await SqlCluster.UntilAsync(() => cluster.Silos.Silos.All(silo => SqlCluster.Workers(silo) > 0), Token);
        await cancelling.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => endless);
        await SqlCluster.UntilAsync(() => cluster.Running == 0, Token);
    }

    [LongFact]
    public async Task Query_ThatGivesTooMuch_FailsAlone()
    {
        var greedy = AskAsync("SELECT hash(id, range) FROM 'trips', range(1000000)", Token);
        await SqlCluster.UntilAsync(() => greedy.IsCompleted || cluster.Silos.Silos.All(silo => SqlCluster.Workers(silo) > 0), Token);

        Assert.True((await _both.CompareAsync("SELECT carrier, count(*), median(delay) FROM 'trips' GROUP BY carrier")).IsSplit);
        Assert.Contains(
            "Cluster:Sql:MaxResultBytes", (await Assert.ThrowsAsync<SqlFailedException>(() => greedy)).Message, StringComparison.Ordinal);
    }

    private Task<SqlTable> AskAsync(string text, CancellationToken cancellationToken)
    {
        var query = SqlQuery.FromText(text);
        query.Folder = QueryFiles.Folder;
        return cluster.Client.Sql.QueryAsync(query, cancellationToken);
    }
}
