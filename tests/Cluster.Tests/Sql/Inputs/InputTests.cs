using Cluster.Silo.Stores;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Inputs;

/// <summary>Base class for tests of queries over stores. Each silo has its own cache.</summary>
public abstract class InputTests(SplittingCluster cluster)
{
    private protected static CancellationToken Token => TestContext.Current.CancellationToken;

    private protected SplittingCluster Fixture => cluster;

    private protected long FetchedBytes => Services<FileCache>().Sum(cache => cache.FetchedBytes);

    private protected List<T> Services<T>()
        where T : notnull => [.. cluster.Silos.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<T>())];

    private protected Task<SqlTable> AskAsync(string text, params (string Name, object? Value)[] parameters)
    {
        var query = SqlQuery.FromText(text, parameters.ToDictionary());
        query.Folder = QueryFiles.Folder;
        return cluster.Client.Sql.QueryAsync(query, Token);
    }

    private protected async Task<SqlFailedException> FailsAsync(string text, string expected)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => AskAsync(text));
        Assert.True(failure.Message.Contains(expected, StringComparison.Ordinal), failure.Message);
        return failure;
    }
}
