using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Json;

/// <summary>The output of <c>up --detach</c> once the cluster is healthy.</summary>
internal sealed record UpDocument(AppHostDocument AppHost, IReadOnlyList<ResourceStatus> Resources, string LogFile, double ElapsedSeconds);
