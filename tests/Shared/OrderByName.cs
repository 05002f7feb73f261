using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCaseOrderer(typeof(Cluster.OrderByName))]
[assembly: TestCollectionOrderer(typeof(Cluster.OrderByName))]

namespace Cluster;

/// <summary>
/// Runs tests in the same order in every checkout. In xUnit's own order, a failure among tests that share a cluster cannot be repeated
/// elsewhere. Tests that are too long for the run are left out, unless a filter names them. They then skip, and say why.
/// </summary>
internal sealed class OrderByName : ITestCaseOrderer, ITestCollectionOrderer
{
    private static readonly bool HasFilter =
        Environment.GetCommandLineArgs().Any(argument => argument.StartsWith("--filter", StringComparison.Ordinal));

    public IReadOnlyCollection<TTestCase> OrderTestCases<TTestCase>(IReadOnlyCollection<TTestCase> testCases)
        where TTestCase : notnull, ITestCase =>
        [.. testCases.Where(test => HasFilter || !IsTooLong(test)).OrderBy(test => test.TestCaseDisplayName, StringComparer.Ordinal)];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [
            // Collections of several classes take longest. If they started last, they would run alone at the end.
            .. testCollections
                .OrderBy(collection => collection.TestCollectionClassName is null)
                .ThenBy(collection => collection.TestCollectionDisplayName, StringComparer.Ordinal),
        ];

    /// <summary>A class that inherits its tests has the trait instead of their attributes.</summary>
    private static bool IsTooLong(ITestCase test) => test.SkipReason is { } reason
        ? reason == LongFactAttribute.WhySkipped || reason == LongestFactAttribute.WhySkipped
        : LongFactAttribute.WhySkipped is not null && test.Traits.ContainsKey("length");
}
