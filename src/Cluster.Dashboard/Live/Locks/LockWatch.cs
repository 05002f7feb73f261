namespace Cluster.Dashboard.Live;

/// <summary>Reads the locks, their waits and their statistics.</summary>
internal sealed class LockWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<LockWatch> logger)
    : PollingWatch<LockPicture>(cluster, live.Locks, History.Capacity, time, logger)
{
    /// <summary>The maximum number of locks in a reading.</summary>
    public const int MaxListed = 1000;

    protected override async Task<LockPicture> ReadAsync(ClusterClient client, CancellationToken cancellationToken)
    {
        var listed = client.Locks.ListAsync(limit: MaxListed, cancellationToken: cancellationToken);
        var counted = client.Locks.StatisticsAsync(cancellationToken);
        var waits = client.Locks.WaitsAsync(cancellationToken: cancellationToken);
        var broken = client.Locks.BreaksAsync(cancellationToken);
        await Task.WhenAll(listed, counted, waits, broken);
        return new LockPicture(await listed, await counted, await waits, [.. (await broken).Reverse()]);
    }

    protected override void Record(DateTimeOffset now, LockPicture reading) => live.LockHistory.Add(now, reading.Statistics);

    protected override void Suspend() => live.LockHistory.Restart();
}
