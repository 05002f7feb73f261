using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Stores;

/// <summary>The folders of the main store in which queries, graphs and large results wait for a client.</summary>
internal sealed class TemporaryFiles(FileStores stores, TimeProvider time, ILogger<TemporaryFiles> logger)
    : HourlySweep("Temporary files", time, logger)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);
    private static readonly string[] Prefixes = [".tmp/query-", ".tmp/graphs/", ".tmp/rows/"];

    /// <summary>Deletes what clients have left behind.</summary>
    public override async Task SweepAsync(CancellationToken cancellationToken)
    {
        if (stores.All.FirstOrDefault(store => store is { Name: FileStores.Main, IsReadOnly: false }) is not { } main)
            return;

        foreach (var prefix in Prefixes)
            await DeleteAsync(main, prefix, Time.GetUtcNow() - Lifetime, cancellationToken);
    }

    /// <summary>Deletes the files with a prefix that were written before a time.</summary>
    public static async Task DeleteAsync(FileStore store, string prefix, DateTimeOffset before, CancellationToken cancellationToken) =>
        await Parallel.ForEachAsync(
            (await store.ListAsync(prefix, cancellationToken)).Where(file => file.Modified < before),
            cancellationToken,
            async (file, stop) => await store.DeleteAsync(file.Key, stop));
}
