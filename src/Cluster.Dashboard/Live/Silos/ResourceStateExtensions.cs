namespace Cluster.Dashboard.Live;

internal static class ResourceStateExtensions
{
    private const string Embedded = "embedded SQLite";

    /// <summary>The state as the predicate of a sentence about the resource.</summary>
    public static string Words(this ResourceState state) =>
        state == ResourceState.FailedToStart ? "failed to start" : $"is {state.ToString().ToLowerInvariant()}";

    /// <summary>The state as a label.</summary>
    public static string Title(this ResourceState state) => state == ResourceState.FailedToStart ? "Failed" : state.ToString();

    /// <summary>Shows the servers that embedded SQLite replaces as one resource, because none of them is running.</summary>
    public static IEnumerable<ResourceStatus> MergeEmbedded(this IEnumerable<ResourceStatus> resources) => resources
        .Select(resource => resource.Source.StartsWith(Embedded, StringComparison.Ordinal)
            ? resource with { Name = "sqlite", Group = "sqlite", Type = "database", Source = Embedded }
            : resource)
        .GroupBy(resource => resource.Name, (_, merged) => merged.MinBy(resource => resource.State == ResourceState.Running)!);

    /// <summary>True while the resource has a process that may be stopped.</summary>
    public static bool IsUp(this ResourceState state) =>
        state is ResourceState.Waiting or ResourceState.Starting or ResourceState.Running or ResourceState.Unhealthy;
}
