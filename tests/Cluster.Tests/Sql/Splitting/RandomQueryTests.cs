using Cluster.Tests.Cli;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Queries that nobody has thought of. <c>CLUSTER_FAULTS=full</c> tries thousands, other ones each day.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class RandomQueryTests(SplittingCluster cluster)
{
    private static readonly bool IsFull = Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full";

    [LongestFact]
    public async Task RandomQueries_GiveTheAnswersOfOneDuckDb()
    {
        var both = new SplitAndWhole(cluster);
        var (first, count) = IsFull ? (DateTime.UtcNow.DayOfYear * 10_000, 3000) : (0, 60);
        var split = 0;
        await Parallel.ForEachAsync(
            Enumerable.Range(first, count),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = TestContext.Current.CancellationToken },
            async (seed, _) =>
            {
                var query = RandomQuery.Write(seed, out var isOrdered);
                try
                {
                    var plan = await both.CompareAsync(query, isOrdered);
                    TestContext.Current.SendDiagnosticMessage("{0}: {1}", query, plan.Reason);
                    Interlocked.Add(ref split, plan.IsSplit ? 1 : 0);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    throw new InvalidOperationException($"Query {seed}: {query}", e);
                }
            });

        Assert.True(split > count * 3 / 4, $"Only {split} of {count} queries were split.");
    }

    [LongestFact]
    public async Task RandomFiles_GiveTheAnswersAndErrorsOfOneSilo()
    {
        var (first, count) = IsFull ? (DateTime.UtcNow.DayOfYear * 10_000, 400) : (0, 20);
        var split = 0;
        await Parallel.ForEachAsync(
            Enumerable.Range(first, count),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = TestContext.Current.CancellationToken },
            async (seed, _) =>
            {
                using var folder = new TemporaryFolder();
                var (query, files) = RandomFiles.Write(seed, folder.Path);
                try
                {
                    var plan = await new SplitAndWhole(cluster, folder.Path) { MayFail = true }.CompareAsync(query);
                    TestContext.Current.SendDiagnosticMessage("{0}: {1}", query, plan.Reason);
                    Interlocked.Add(ref split, plan.IsSplit ? 1 : 0);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    throw new InvalidOperationException($"Files {seed}: {query} over {files}", e);
                }
            });

        Assert.True(split > count / 5, $"Only {split} of {count} queries were split.");
    }
}
