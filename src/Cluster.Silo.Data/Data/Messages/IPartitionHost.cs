using Cluster.Data.Uploads;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Data.Messages;

/// <summary>
/// Runs a silo's map, reduce and write tasks for job drivers, and serves their outputs to other silos. It is addressed by silo, so a call
/// either reaches that incarnation or fails. All methods are idempotent.
/// </summary>
[Alias("Cluster.Data.IPartitionHost")]
internal interface IPartitionHost : IGrainService
{
    /// <summary>Opens the job for the driver of <paramref name="epoch"/>, and reports all of the job's tasks on this silo.</summary>
    [Alias("Open"), ResponseTimeout("00:00:10")]
    Task<HostReport> OpenAsync([Immutable] JobPlan plan, long epoch);

    /// <summary>Executes a driver's orders.</summary>
    [Alias("Order"), ResponseTimeout("00:00:05")]
    Task<Standing> OrderAsync(string jobId, long epoch, [Immutable] Orders orders);

    /// <summary>Long-polls for changes since version <paramref name="seen"/>, for at most <paramref name="wait"/>.</summary>
    [Alias("Poll"), ResponseTimeout("00:00:05")]
    Task<HostReport> PollAsync(string jobId, long epoch, long seen, TimeSpan wait);

    /// <summary>Reads about 1 MiB of output blocks. At that limit, it returns results for only a prefix of the items.</summary>
    [Alias("Fetch"), ResponseTimeout("00:00:10")]
    Task<IReadOnlyList<FetchedItem>> FetchAsync(string jobId, [Immutable] IReadOnlyList<FetchItem> items);

    /// <summary>Closes a job on this silo: stops its tasks, discards its outputs and deletes the temporary files of its result.</summary>
    [Alias("Close"), ResponseTimeout("00:00:05")]
    Task CloseAsync(string jobId, long epoch, string? output);

    /// <summary>Returns whether this silo accepts uploads, and which packages it lacks.</summary>
    [Alias("Offer"), ResponseTimeout("00:00:05")]
    Task<UploadTerms> OfferAsync(PackageAssembly[] packages);
}
