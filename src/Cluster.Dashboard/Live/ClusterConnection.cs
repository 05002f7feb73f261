namespace Cluster.Dashboard.Live;

/// <summary>Provides the client once it is connected. Orleans accepts calls only after its client has reached a silo.</summary>
internal sealed class ClusterConnection(ClusterClient client, IHostApplicationLifetime lifetime, TimeProvider time)
{
    public const string NotYet = "No silo has answered yet; the cluster may still be starting.";

    /// <summary>The grace period before a missing cluster is reported. Connecting to a running one takes a second or two.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(10);

    private readonly long _start = time.GetTimestamp();

    /// <summary>Whether the startup grace period is still running.</summary>
    public bool IsNew => time.GetElapsedTime(_start) < GracePeriod;

    /// <summary>True once a silo has been reached. The client handles later reconnections itself.</summary>
    public bool IsOpen => lifetime.ApplicationStarted.IsCancellationRequested;

    /// <exception cref="ClusterUnreachableException">No silo has been reached yet.</exception>
    public ClusterClient Client => IsOpen ? client : throw new ClusterUnreachableException(NotYet);

    /// <summary>Waits for the first silo.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        // The host has started when all of its services have, and the Orleans client among them starts by connecting.
        var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lifetime.ApplicationStarted.Register(open.SetResult);
        await open.Task.WaitAsync(cancellationToken);
    }
}
