namespace Cluster.Tests;

/// <summary>Scales the number of random samples in a test to a quarter, unless <c>CLUSTER_SAMPLES</c> is <c>all</c>.</summary>
internal static class SampleSize
{
    private static readonly bool AreAllWanted = Environment.GetEnvironmentVariable("CLUSTER_SAMPLES") == "all";

    public static int Of(int all) => AreAllWanted ? all : all / 4;
}
