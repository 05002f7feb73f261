using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Scale;

/// <summary>The cost of one run. Times are seconds for the whole run, and counts are for one operation.</summary>
/// <param name="Silos">The processor time of each silo with its SQL workers.</param>
/// <param name="Client">The processor time of this process.</param>
/// <param name="Elapsed">The duration.</param>
/// <param name="Messages">TCP segments with data, from and to the silos.</param>
/// <param name="Bytes">The data in those segments.</param>
/// <param name="Syncs">The silos' disk syncs, or null if they could not be counted.</param>
internal sealed record ScaleCost(double[] Silos, double Client, double Elapsed, double Messages, double Bytes, double? Syncs);

/// <summary>A cluster whose silos are measured one by one.</summary>
internal sealed class ScaleCluster(SiloProcesses silos, ClusterClient client)
{
    public ClusterClient Client => client;

    public int[] Processes { get; } = [.. silos.Silos.Select(silo => silo.Id)];

    /// <summary>Connects once the shards have stopped moving.</summary>
    public static async Task<ScaleCluster> ConnectAsync(SiloProcesses silos, CancellationToken cancellationToken)
    {
        using var http = new HttpClient();
        foreach (var silo in silos.Silos)
        {
            for (; ; await Task.Delay(250, cancellationToken))
            {
                using var answer = await http.GetAsync(new Uri(silo.Url, "settled"), cancellationToken);
                if (answer.IsSuccessStatusCode)
                    break;
            }
        }

        return new ScaleCluster(silos, await silos.ConnectAsync(cancellationToken));
    }

    public ScaleRun Run(int number, CancellationToken cancellationToken) =>
        new(client, Processes.Length, silos.Folder, number, cancellationToken);

    public async Task<(ScaleCost Cost, string Result)> MeasureAsync(ScaleWork work, int number, CancellationToken cancellationToken)
    {
        using var syncs = await DiskSyncs.TryStartAsync(Processes, cancellationToken);
        var traffic = await TcpTraffic.ReadAsync(Processes, cancellationToken);
        var (before, ownBefore, began) = (ProcessorTime.OfFamilies(Processes), Environment.CpuUsage.TotalTime, Stopwatch.GetTimestamp());
        var result = await work.Run(Run(number, cancellationToken));
        var (elapsed, own) = (Stopwatch.GetElapsedTime(began), Environment.CpuUsage.TotalTime - ownBefore);
        double[] used = [.. ProcessorTime.OfFamilies(Processes).Zip(before, (now, earlier) => (now - earlier).TotalSeconds)];
        var (segments, bytes) = (await TcpTraffic.ReadAsync(Processes, cancellationToken)).Since(traffic);
        long? synced = syncs is null ? null : await syncs.StopAsync(cancellationToken);
        if (silos.Silos.FirstOrDefault(silo => silo.HasExited) is { } lost)
            throw new InvalidOperationException($"{lost.Name} ended during the run:\n{lost.Output}");
        double count = work.Operations;
        return (new(used, own.TotalSeconds, elapsed.TotalSeconds, segments / count, bytes / count, synced / count), await result());
    }
}
