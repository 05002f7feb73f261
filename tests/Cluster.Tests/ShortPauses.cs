using System.Runtime;
using System.Runtime.CompilerServices;

namespace Cluster.Tests;

/// <summary>
/// Keeps full collections in the background, also when the heap is fragmented. Dozens of silos share this process, and a blocking
/// collection of their heap stops them all for seconds.
/// </summary>
internal static class ShortPauses
{
    [ModuleInitializer]
    internal static void Choose() => GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
}
