namespace Cluster.Data;

/// <summary>Serves the pages of large pipeline results from the main store. Any silo can serve any page.</summary>
[Alias("Cluster.Data.IResultPagesGrain")]
internal interface IResultPagesGrain : IGrainWithIntegerKey
{
    /// <summary>Returns a page that an attempt at the job's write task has stored.</summary>
    /// <exception cref="ClusterException">The page is gone, or the store has failed.</exception>
    [Alias("Read"), Idempotent, ResponseTimeout("00:01:00")]
    Task<byte[]> ReadAsync(string jobId, long attempt, int page, CancellationToken cancellationToken);

    /// <summary>Deletes the pages of all attempts.</summary>
    [Alias("Delete"), Idempotent, ResponseTimeout("00:01:00")]
    Task DeleteAsync(string jobId, CancellationToken cancellationToken);
}
