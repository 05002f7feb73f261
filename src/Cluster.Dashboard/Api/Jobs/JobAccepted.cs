namespace Cluster.Dashboard.Api;

/// <summary>An accepted job. It is durable: it survives silo crashes and finishes exactly once.</summary>
/// <param name="Id">The job's ID, for /api/jobs/{id}.</param>
internal sealed record JobAccepted(string Id);
