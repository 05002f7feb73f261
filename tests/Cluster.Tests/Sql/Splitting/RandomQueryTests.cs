using System.Collections.Concurrent;
using Cluster.Sql;
using Cluster.Tests.Sql.Inputs;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Tests random queries. <c>CLUSTER_FAULTS=full</c> runs thousands, with new seeds each day.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class RandomQueryTests(SplittingCluster cluster)
{
    internal static readonly bool IsFull = Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full";

    [LongestFact]
    public Task RandomQueries_GiveTheAnswersOfOneDuckDb() => TryAsync(IsFull ? 3000 : 60, leastSplit: 0.75, (seed, _) =>
    {
        var query = RandomQuery.Write(seed, out var isOrdered);
        return (query, new SplitAndWhole(cluster).CompareAsync(query, isOrdered));
    });

    [LongestFact]
    public Task RandomFiles_GiveTheAnswersAndErrorsOfOneSilo() => TryAsync(IsFull ? 400 : 24, leastSplit: 0.4, (seed, folder) =>
    {
        var (query, files) = RandomFiles.Write(seed, folder);
        return ($"{query} over {files}", new SplitAndWhole(cluster, folder) { MayFail = true }.CompareAsync(query));
    });

    [LongestFact]
    public async Task RandomQueries_OverAStoreAndATable_GiveTheAnswersOfOneDuckDb()
    {
        var table = await new TestTable(cluster).CreateAsync($"FROM '{QueryFiles.Folder}/trips/*.parquet'", "id % 2", "is_late");
        await TryAsync(IsFull ? 1000 : 24, leastSplit: 0.6, (seed, _) =>
        {
            var query = RandomQuery.Write(seed, out var isOrdered);
            var comparison = new SplitAndWhole(cluster)
            {
                ForCluster = text => text.Replace("'trips'", seed % 2 == 0 ? table : "'trips'", StringComparison.Ordinal)
                    .Replace("'trips", "'store://data/trips", StringComparison.Ordinal),
            };
            return (comparison.ForCluster(query), comparison.CompareAsync(query, isOrdered));
        });
    }

    [LongestFact]
    public Task RandomFiles_InAStore_GiveTheAnswersAndErrorsOfLocalFiles() => TryAsync(IsFull ? 400 : 24, leastSplit: 0.4, (seed, _) =>
    {
        var (folder, prefix) = (Path.Combine(cluster.StoreFolder, $"random-{seed}"), $"store://main/random-{seed}/");
        var (query, files) = RandomFiles.Write(seed, folder);
        var comparison = new SplitAndWhole(cluster, folder)
        {
            MayFail = true,
            Prefix = prefix,
            ForCluster = text => text.Replace("'data", $"'{prefix}data", StringComparison.Ordinal),
        };
        return ($"{query} over {files}", comparison.CompareAsync(query));
    });

    /// <param name="count">The number of seeds.</param>
    /// <param name="leastSplit">The minimum fraction of queries that must be split. Unsplit queries prove nothing.</param>
    /// <param name="compare">Starts the comparison for a seed in an empty folder, and returns its description.</param>
    internal static async Task TryAsync(int count, double leastSplit, Func<int, string, (string What, Task<SqlPlan> Plan)> compare)
    {
        var (split, failures) = (0, new ConcurrentQueue<Exception>());
        await Parallel.ForEachAsync(
            Enumerable.Range(IsFull ? DateTime.UtcNow.DayOfYear * 10_000 : 0, count),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = TestContext.Current.CancellationToken },
            async (seed, _) =>
            {
                using var folder = new TemporaryFolder();
                var (what, comparison) = compare(seed, folder.Path);
                try
                {
                    var plan = await comparison;
                    TestContext.Current.SendDiagnosticMessage("{0}: {1}", what, plan.Reason);
                    Interlocked.Add(ref split, plan.IsSplit ? 1 : 0);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    failures.Enqueue(new InvalidOperationException($"Seed {seed}: {what}", e));
                }
            });

        if (!failures.IsEmpty)
            throw new AggregateException(failures);

        Assert.True(split > count * leastSplit, $"Only {split} of {count} queries were split.");
    }
}
