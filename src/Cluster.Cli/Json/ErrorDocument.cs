namespace Cluster.Cli.Json;

/// <summary>The error that a failed command writes to stderr with <c>--json</c>.</summary>
internal sealed record ErrorDocument(ErrorDetail Error);
