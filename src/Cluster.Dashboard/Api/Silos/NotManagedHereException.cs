using Cluster.Dashboard.Live;

namespace Cluster.Dashboard.Api;

/// <summary>Thrown for a resource request if no local engine started this process.</summary>
internal sealed class NotManagedHereException() : Exception(LocalEngine.Elsewhere);
