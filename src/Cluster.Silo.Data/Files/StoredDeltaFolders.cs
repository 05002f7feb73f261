using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>Applies the rule of <see cref="DeltaFolders"/> to a store.</summary>
internal static class StoredDeltaFolders
{
    private const int MaxConcurrentRequests = 16;

    /// <summary>Checks the keys that a file, folder or glob has found.</summary>
    /// <exception cref="StoreException">A key belongs to a Delta table.</exception>
    public static async Task RefuseAsync(FileStore store, string pattern, IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        foreach (var folders in DeltaFolders.Candidates(keys.Where(key => key != pattern)).Chunk(MaxConcurrentRequests))
        {
            var logs = await Task.WhenAll(folders.Select(folder => store.ListFolderAsync(folder + DeltaFolders.Log, cancellationToken)))
                .ConfigureAwait(false);
            if (Array.FindIndex(logs, log => log.Count > 0) is >= 0 and var table)
                throw new StoreException(DeltaFolders.Refusal(store.PathOf(pattern), store.PathOf(folders[table])));
        }
    }
}
