using Cluster.LocalHosting.Control;

namespace Cluster.Shared;

/// <summary>The resources that keep the names of servers, although embedded SQLite replaces them.</summary>
internal static class EmbeddedResources
{
    private const string Source = "embedded SQLite";

    public static bool IsEmbedded(this ResourceStatus resource) => resource.Source.StartsWith(Source, StringComparison.Ordinal);

    /// <summary>Shows them as one resource, because none of the servers is running.</summary>
    public static IEnumerable<ResourceStatus> MergeEmbedded(this IEnumerable<ResourceStatus> resources) => resources
        .Select(resource => resource.IsEmbedded()
            ? resource with { Name = "sqlite", Group = "sqlite", Type = "database", Source = Source }
            : resource)
        .GroupBy(resource => resource.Name, (_, merged) => merged.MinBy(resource => resource.State == ResourceState.Running)!);
}
