using System.Collections.Concurrent;

namespace Cluster.Dashboard.Live;

/// <summary>
/// Each resource's restart count when it was last running or exited. A starting resource with a higher count has crashed. One with the same
/// count was started on request.
/// </summary>
internal sealed class SettledRestarts
{
    private readonly ConcurrentDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public void Add(IReadOnlyList<ResourceStatus> resources)
    {
        foreach (var resource in resources.Where(resource => resource.State is ResourceState.Running or ResourceState.Exited))
            _counts[resource.Name] = resource.Restarts;
    }

    public bool IsRestarting(ResourceStatus resource) =>
        resource.State == ResourceState.Starting && resource.Restarts > _counts.GetValueOrDefault(resource.Name);
}
