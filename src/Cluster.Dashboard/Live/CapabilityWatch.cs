namespace Cluster.Dashboard.Live;

/// <summary>Reads each capability's state for all open overviews. A slow reading does not delay the others.</summary>
internal sealed class CapabilityWatch(ClusterConnection cluster, LiveState live, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5);
    private readonly Dictionary<Capability, Task> _readings = [];

    /// <summary>Starts the readings that are due. Only open pages call this, so the cluster is not polled otherwise.</summary>
    public void Refresh()
    {
        lock (_readings)
        {
            foreach (var capability in Capability.All)
            {
                if (cluster.IsOpen && _readings.GetValueOrDefault(capability) is null or { IsCompleted: true })
                    _readings[capability] = Task.Run(() => ReadAndRestAsync(capability));
            }
        }
    }

    private async Task ReadAndRestAsync(Capability capability)
    {
        var value = live.Capabilities[capability];
        using (var limit = new CancellationTokenSource(Timeout, time))
        {
            try
            {
                value.Set(await capability.ReadAsync(cluster.Client, limit.Token).WaitAsync(limit.Token));
            }
            catch (Exception e)
            {
                // The tile shows any error in place of its stale figures.
                value.Fail(limit.IsCancellationRequested ? $"No silo has answered within {Timeout.TotalSeconds:0} s." : e.Message);
            }
        }

        await Task.Delay(value.Current.Problem is null ? capability.Period : Retry, time);
    }
}
