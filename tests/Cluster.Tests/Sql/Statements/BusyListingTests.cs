using Cluster.Silo;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Lists views on a silo whose only query worker is in use.</summary>
public sealed class BusyListingTests : IAsyncLifetime
{
    private readonly SqlCluster _cluster = new()
    {
        SiloCount = 1,
        HasDeadlines = true,
        Services = services => services.Configure<ClusterSqlOptions>(options => options.Queries = 1),
    };

    public async ValueTask InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await _cluster.ExecuteAsync("CREATE TABLE stored AS SELECT 1 a");
        await _cluster.ExecuteAsync("CREATE VIEW shown AS FROM stored");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task Listings_AtTheSameTime_DescribeAViewOnce()
    {
        var before = await CountQueriesAsync();
        await _cluster.RowsAsync("DESCRIBE FROM shown");
        var described = await CountQueriesAsync();

        var views = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _cluster.FindAsync("shown")));

        Assert.All(views, view => Assert.Equal("a", Assert.Single(view!.Columns).Name));
        Assert.Equal(described - before, await CountQueriesAsync() - described);

        Task<int> CountQueriesAsync() => WithWorkerAsync(worker => Task.FromResult(worker.Queries));
    }

    [LongestFact]
    public async Task Listing_WhileTheWorkerIsInUse_HasTheTables_AndSaysWhyAViewHasNoColumns()
    {
        var listed = await WithWorkerAsync(_ => _cluster.Client.Tables.ListAsync(SqlSteps.Token));

        Assert.Equal([("shown", 0), ("stored", 1)], listed.Select(table => (table.Name, table.Columns.Count)));
        Assert.Equal("Describing the views took too long. Run DESCRIBE shown.", listed[0].Error);
    }

    private Task<T> WithWorkerAsync<T>(Func<QueryWorker, Task<T>> use) =>
        _cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<QueryWorkers>().UseAsync(
            new SqlQuestion("", [], "", MaxRows: 0), (worker, _, _) => use(worker), error => throw new IOException(error), SqlSteps.Token);
}
