using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Json;

/// <summary>The output of <c>start</c>, <c>stop</c>, <c>restart</c> and <c>scale</c>, with the affected resources.</summary>
internal sealed record ActionDocument(string Action, string Name, IReadOnlyList<ResourceStatus> Resources);
