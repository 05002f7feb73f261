using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Hosting;

/// <summary>Fetches output blocks from any silo, including this one.</summary>
internal static class OutputFetcher
{
    private static readonly CallRetries Retries = new() { MaxAttempts = 3, Pause = TimeSpan.FromMilliseconds(200) };

    /// <summary>Returns results for a prefix of the items, or null if the silo is gone or unresponsive and its outputs are lost.</summary>
    public static async Task<IReadOnlyList<FetchedItem>?> FetchAsync(
        HostedJob job, string host, IReadOnlyList<FetchItem> items, CancellationToken cancellationToken)
    {
        var services = job.Services;
        var reply = await services.Hosts.AskAsync(
            SiloAddress.FromParsableString(host),
            silo => silo.FetchAsync(job.Plan.JobId, items),
            Retries with { OnFailure = e => services.Logger.FetchFailed(e, job.Plan.JobId, host) },
            cancellationToken);
        if (reply is { Value: var fetched })
            services.Telemetry.Note(new TaskBytes(0, 0, Shuffled: fetched.Sum(item => item.Blocks.Sum(block => (long)block.Length))));

        return reply?.Value;
    }
}
