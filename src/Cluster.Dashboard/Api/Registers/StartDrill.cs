using System.Text.Json.Serialization;

namespace Cluster.Dashboard.Api;

/// <summary>A request to simulate a network partition.</summary>
/// <param name="CutOff">The names of the silos to cut off from the others.</param>
/// <param name="Seconds">The partition's duration, 1 to 60.</param>
internal sealed record StartDrill([property: JsonRequired] IReadOnlyList<string> CutOff, double Seconds = 10);
