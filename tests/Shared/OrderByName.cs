using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCaseOrderer(typeof(Cluster.OrderByName))]
[assembly: TestCollectionOrderer(typeof(Cluster.OrderByName))]

namespace Cluster;

/// <summary>
/// Runs tests in the same order in every checkout. In xUnit's own order, a failure among tests that share a cluster cannot be repeated
/// elsewhere.
/// </summary>
internal sealed class OrderByName : ITestCaseOrderer, ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCase> OrderTestCases<TTestCase>(IReadOnlyCollection<TTestCase> testCases)
        where TTestCase : notnull, ITestCase => [.. testCases.OrderBy(test => test.TestCaseDisplayName, StringComparer.Ordinal)];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [
            // Collections of several classes take longest. If they started last, they would run alone at the end.
            .. testCollections
                .OrderBy(collection => collection.TestCollectionClassName is null)
                .ThenBy(collection => collection.TestCollectionDisplayName, StringComparer.Ordinal),
        ];
}
