using Cluster.Data;
using Cluster.Silo.Stores;
using Orleans.Concurrency;

namespace Cluster.Silo.Data.Pipelines;

/// <inheritdoc cref="IResultPagesGrain"/>
[StatelessWorker, Reentrant]
[GrainType("resultpages")]
internal sealed class ResultPagesGrain(FileStores stores) : Grain, IResultPagesGrain
{
    public async Task<byte[]> ReadAsync(string jobId, long attempt, int page, CancellationToken cancellationToken)
    {
        var path = PagedResult.PathOf(jobId, attempt, page);
        try
        {
            var (store, key) = stores.Resolve(path);
            return await store.FindAsync(key, cancellationToken) is { } file
                ? await store.ReadAsync(file, cancellationToken)
                : throw new ClusterException(
                    $"The page {path} of the result is gone. Pages are kept for a day, in a store that all silos must share. "
                    + "Run the pipeline again, or write it to a table.");
        }
        catch (StoreException e)
        {
            throw new ClusterException($"The rest of the result cannot be read. {e.Message}");
        }
    }

    public async Task DeleteAsync(string jobId, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(jobId);
        try
        {
            var (store, folder) = stores.Resolve(PagedResult.FolderOf(jobId));
            await TemporaryFiles.DeleteAsync(store, folder, DateTimeOffset.MaxValue, cancellationToken);
        }
        catch (StoreException e)
        {
            throw new ClusterException(e.Message);
        }
    }
}
