using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams;

namespace Cluster.Tests.Data;

/// <summary>Compares outer joins, sorts by several keys, picked rows and nullable aggregates with LINQ to Objects.</summary>
[Collection(nameof(DataCluster))]
public sealed class OperatorTests(DataCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public Task Operators_InOneSplit_EqualLinq() => CompareAsync(300, 40);

    /// <summary>More keys than the map tasks' cache has slots.</summary>
    [LongestFact]
    public Task Operators_InSeveralSplits_EqualLinq() => CompareAsync(45_000, 9000);

    [Fact]
    public async Task MinAndMax_OfDecimals_KeepTheScale()
    {
        var prices = Read("prices.json", [.. new[] { 4.5000m, -10.0m, 3m }.Select(price => new Row(0, 0, 0, 0, price, ""))]);

        var found = await prices.GroupBy(_ => 0).Select(g => new[] { g.Min(row => row.Price), g.Max(row => row.Price!.Value) })
            .ToListAsync(Token);

        Assert.Equal("[[-10.0,4.5000]]", JsonSerializer.Serialize(found));
    }

    [Fact]
    public async Task Sources_ThatShareAFile_EachKeepTheirOrder()
    {
        var (early, late) = (cluster.Data.ReadText(_folder.Write("1.txt", "a")), cluster.Data.ReadText(_folder.Write("2.txt", "b")));
        var all = cluster.Data.ReadText(_folder.Path);

        Assert.Equal(["b", "a", "b", "a"], await late.Concat(all).Concat(early).ToListAsync(Token));
        Assert.Equal(["b", "b"], await late.Concat(all.GroupBy(_ => 0).Select(g => g.Last())).ToListAsync(Token));
    }

    [Fact]
    public async Task Pipeline_RepeatedWithOtherPaths_IsRefused()
    {
        var plan = new PlanWriter().Write(cluster.Data.ReadText(_folder.Write("first.txt", "a")).Node);
        var options = PipelineOptions.Of(plan) with { Paths = new[] { _folder.Write("other.txt", "b") } };

        var job = await cluster.Data.StartAsync(options, Token);

        Assert.Contains("paths differ", (await Assert.ThrowsAsync<JobFailedException>(() => job.WaitAsync(null, Token))).Message);
    }

    [Fact]
    public void ThenBy_NotAfterASort_IsRefused()
    {
        var lines = cluster.Data.ReadText(_folder.Path);

        Assert.Throws<InvalidOperationException>(() => lines.ThenBy(line => line));
        Assert.Throws<InvalidOperationException>(() => lines.OrderBy(line => line.Length).Take(3).ThenByDescending(line => line));
    }

    [Fact]
    public async Task Aggregate_ThatSomeItemsNeverReach_FailsTheJob()
    {
        var groups = cluster.Data.ReadText(_folder.Write("lines.txt", "ab\n\nc\n")).GroupBy(_ => 0);
        Dataset<long>[] lossy =
        [
            groups.Select(g => g.First()[0] + g.Count()),
            groups.Select(g => g.First().Length > 1 ? g.Count() : 0),
            groups.Select(g => (6 / g.Max(line => line.Length)) + g.Count()),
        ];

        await Assert.AllAsync(lossy, async counts => Assert.Contains(
            "Ask for all aggregates first",
            (await Assert.ThrowsAsync<JobFailedException>(() => counts.ToListAsync(Token))).Message,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Stream_WithNullableAggregates_EqualsLinq()
    {
        var rows = Rows(60, 20, seed: 3);

        var found = PipelineTest.Run(
            events => events.GroupBy(row => row.Key).Select(g => (g.Key, g.Sum(row => row.Price), g.Average(row => row.Count))), rows, 3);

        Assert.Equal(
            rows.GroupBy(row => row.Key).Select(g => (g.Key, g.Sum(row => row.Price), g.Average(row => row.Count))).Order(), found.Order());
    }

    [Fact]
    public void Stream_ThatPicksARow_IsRefusedByName()
    {
        var error = Assert.Throws<NotSupportedException>(
            () => PipelineTest.Run(events => events.GroupBy(row => row.Key).Select(g => LastOf(g).Id), Rows(1, 1, seed: 1)));

        Assert.StartsWith("Last is not supported in a stream", error.Message, StringComparison.Ordinal);
    }

    private static Row LastOf(Group<int?, Row> group) => group.Last();

    private static List<Row> Rows(int count, int keys, int seed)
    {
        var random = new Random(seed);
        string?[] notes = [null, "", "a", "a\0", "ab", "é"];
        return
        [
            .. Enumerable.Range(0, count).Select(id => new Row(
                id, Maybe(keys, 20), Maybe(5, 2) - 2, Maybe(99, 2) / 8.0, Maybe(999, 2) / 100m,
                id % 250 == 7 ? new string('x', 3000) : notes[random.Next(notes.Length)])),
        ];

        int? Maybe(int below, int nullOneIn) => random.Next(nullOneIn) == 0 ? null : random.Next(below);
    }

    private Dataset<Row> Read(string name, List<Row> rows) =>
        cluster.Data.ReadJson<Row>(_folder.Write(name, string.Join('\n', rows.Select(row => JsonSerializer.Serialize(row)))));

    private async Task CompareAsync(int count, int keys)
    {
        var (rows, others) = (Rows(count, keys, seed: 1), Rows(keys, keys, seed: 2));
        var (data, otherData) = (Read("rows.json", rows), Read("others.json", others));
        var groups = rows.GroupBy(row => row.Key).OrderBy(g => g.Key).ToList();
        var sorted = rows.OrderBy(row => row.Count).ThenByDescending(row => row.Note, StringComparer.Ordinal).ThenBy(row => row.Price);
        var sortedData = data.OrderBy(row => row.Count).ThenByDescending(row => row.Note).ThenBy(row => row.Price);

        await EqualAsync(
            rows.LeftJoin(others, row => row.Key, other => other.Key, (row, other) => (row, other)).OrderBy(pair => pair.row.Key),
            data.LeftJoin(otherData, row => row.Key, other => other.Key, (row, other) => (row, other)));
        await EqualAsync(sorted, sortedData);
        await EqualAsync(sorted.Take(25), sortedData.Take(25));
        await EqualAsync(
            others.Concat(rows).DistinctBy(row => row.Key).OrderBy(row => row.Key), otherData.Concat(data).DistinctBy(row => row.Key));
        await EqualAsync(sorted.DistinctBy(row => row.Key), sortedData.DistinctBy(row => row.Key));
        await EqualAsync(sorted.GroupBy(row => row.Key).Select(g => g.Last()), sortedData.GroupBy(row => row.Key).Select(LastOf));
        await EqualAsync(
            sorted.Select(row => row.Key).Union(others.Select(row => row.Count)).Take(25),
            sortedData.Select(row => row.Key).Union(otherData.Select(row => row.Count)).Take(25));
        await EqualAsync(
            sorted.Join(others, row => row.Key, other => other.Key, (row, other) => (row.Id, other.Id)),
            sortedData.Join(otherData, row => row.Key, other => other.Key, (row, other) => (row.Id, other.Id)));
        await EqualAsync(
            others.LeftJoin(sorted, other => other.Key, row => row.Key, (other, row) => (other.Id, row?.Id)).Take(60),
            otherData.LeftJoin(sortedData, other => other.Key, row => row.Key, (other, row) => (other.Id, row?.Id)).Take(60));
        await EqualAsync(
            groups.Select(g => (g.First(), g.Last(), g.MinBy(row => row.Count)!, g.MaxBy(row => row.Note, StringComparer.Ordinal)!)),
            data.GroupBy(row => row.Key).Select(g => (g.First(), g.Last(), g.MinBy(row => row.Count), g.MaxBy(row => row.Note))));
        await EqualAsync(
            groups.Select(g => (
                (long?)g.Sum(row => row.Count), g.Sum(row => row.Weight), g.Sum(row => row.Price),
                g.Average(row => row.Count), g.Average(row => row.Weight), g.Average(row => row.Price))),
            data.GroupBy(row => row.Key).Select(g => (
                g.Sum(row => row.Count), g.Sum(row => row.Weight), g.Sum(row => row.Price),
                g.Average(row => row.Count), g.Average(row => row.Weight), g.Average(row => row.Price))));

        static async Task EqualAsync<T>(IEnumerable<T> expected, Dataset<T> found) =>
            Assert.Equal(expected, await found.ToListAsync(Token), EqualityComparer<T>.Default);
    }

    public sealed record Row(int Id, int? Key, int? Count, double? Weight, decimal? Price, string? Note);
}
