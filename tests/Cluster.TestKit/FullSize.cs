namespace Cluster.TestKit;

/// <summary>
/// The size of the fault tests. A default run kills one of three silos and uses one of two stores. <c>CLUSTER_FAULTS=full</c>, which
/// <c>.ci/full</c> sets, kills every silo in turn and uses both. Durations have separate variables.
/// </summary>
internal static class FullSize
{
    private const string Variable = "CLUSTER_FAULTS";

    public static bool IsWanted => Environment.GetEnvironmentVariable(Variable) == "full";

    /// <summary>Returns the first item in a default run, and all items at full size.</summary>
    public static IEnumerable<T> OneOrAll<T>(IEnumerable<T> all) => IsWanted ? all : all.Take(1);

    /// <summary>Skips the test unless this is a full-size run.</summary>
    public static void SkipUnlessWanted(string why) => Assert.SkipUnless(IsWanted, $"{why} {Variable}=full runs it, as .ci/full does.");
}
