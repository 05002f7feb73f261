using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>A request to force a lock open.</summary>
/// <param name="Reason">The reason, for the audit trail. Must not be empty.</param>
/// <param name="By">The operator's name; by default the user's name, or else the caller's address.</param>
internal sealed record BreakLock([property: JsonRequired] string Reason, string? By = null);
