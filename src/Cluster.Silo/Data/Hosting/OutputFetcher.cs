using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Hosting;

/// <summary>Fetches blocks of outputs from other silos (and, by the same way, from this one).</summary>
internal static class OutputFetcher
{
    private static readonly CallRetries Retries = new() { MaxAttempts = 3, Pause = TimeSpan.FromMilliseconds(200) };

    /// <summary>The answers to the first items, or null when the silo is gone or does not answer: its outputs are lost then.</summary>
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
        {
            services.Telemetry.Shuffled(fetched.Sum(item => item.Blocks.Sum(block => (long)block.Length)));
        }

        return reply?.Value;
    }
}
