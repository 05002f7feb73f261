using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Streams;

namespace Cluster.Benchmarks.Streams;

/// <summary>The memory of a stream in which each event has a new key that expires.</summary>
internal static class StreamExpiry
{
    public static async Task RunAsync(ClusterStreams streams, CancellationToken cancellationToken)
    {
        await using var stream = await MeasuredStream.StartAsync(Clicks.Expiring(streams), cancellationToken);
        using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
        long next = 0;
        for (var minute = 1; minute <= 10; minute++)
        {
            PeakMemory.Begin();
            for (var seconds = 0; seconds < 60 && await second.WaitForNextTickAsync(cancellationToken); seconds++)
                await stream.Job.PushAsync([next++], cancellationToken: cancellationToken);

            var status = await stream.WaitAsync(status => status.Stages.Count > 1);
            Figures.Add($"minute {minute}", "Cluster",
                ("keys seen", "", [status.Events * Clicks.NewKeys]),
                ("keys kept", "", [status.Stages[1].Entries]),
                ("memory", "MB", [PeakMemory.Bytes(own: false) / 1e6]));
        }
    }
}
