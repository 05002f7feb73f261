using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;

namespace Cluster.Tests.Data;

/// <summary>Compares keys that contain times of different kinds with LINQ to Objects.</summary>
[Collection(nameof(DataCluster))]
public sealed class TimeKeyTests(DataCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Join_OfCsvDatesWithUtcTimes_FindsEveryRow()
    {
        var csv = cluster.Data.ReadCsv<Sale>(_folder.Write("sales.csv", "id,day,shop\n1,2026-03-01,7\n2,2026-03-02,7\n"));
        var json = Read([new(1, Day(1, DateTimeKind.Utc), 7), new(2, Day(2, DateTimeKind.Utc), 7)]);

        await EqualAsync([(1, 1), (2, 2)], csv.Join(json, sale => sale.Day, copy => copy.Day, (sale, copy) => (sale.Id, copy.Id)));
        await EqualAsync([1, 2], csv.LeftJoin(json, sale => sale, copy => copy, (_, copy) => copy?.Id ?? 0));
        await EqualAsync([1, 2], csv.Union(json).Select(sale => sale.Id));
    }

    [LongFact]
    public Task Operators_InOneSplit_EqualLinq() => CompareAsync(200);

    [LongestFact]
    public Task Operators_InSeveralSplits_EqualLinq() => CompareAsync(60_000);

    [LongFact]
    public async Task Key_KeepsItsKind_AndIsUtcIfOneOfItsTimesIs()
    {
        var days = Read(
        [
            new(1, Day(1, DateTimeKind.Unspecified), 0), new(2, Day(2, DateTimeKind.Utc), 0),
            new(3, Day(3, DateTimeKind.Unspecified), 0), new(4, Day(3, DateTimeKind.Utc), 0),
        ]).Select(sale => sale.Day);
        DateTimeKind[] kinds = [DateTimeKind.Unspecified, DateTimeKind.Utc, DateTimeKind.Utc];

        Assert.Equal(kinds, (await days.GroupBy(day => day).Select(g => g.Key).ToListAsync(Token)).Select(day => day.Kind));
        Assert.Equal(kinds, (await days.CountByKey().ToListAsync(Token)).Select(count => count.Key.Kind));
        Assert.Equal(kinds, (await days.Distinct().ToListAsync(Token)).Select(day => day.Kind));
    }

    [LongFact]
    public void Plan_WithTimesInAKey_IgnoresTheirKinds()
    {
        var sales = cluster.Data.ReadJson<Sale>(_folder.Path);
        Node[] byTime =
        [
            sales.Distinct().Node, sales.CountByKey().Node, sales.OrderBy(sale => sale.Day).Take(1).Node,
            sales.GroupBy(sale => sale.Day).Select(g => g.Count()).Node, sales.Join(sales, one => one, other => other, (_, _) => 1).Node,
        ];

        Assert.All(byTime, node => Assert.True(IgnoresKinds(node)));
        Assert.False(IgnoresKinds(sales.Select(sale => (sale.Id, new DateTimeOffset(sale.Day))).Distinct().Node));

        static bool IgnoresKinds(Node node) => new PlanWriter { IgnoresKinds = true }.Write(node).Root.IgnoresKinds;
    }

    private static DateTime Day(int day, DateTimeKind kind) => new(2026, 3, day, 0, 0, 0, kind);

    private static async Task EqualAsync<T>(IEnumerable<T> expected, Dataset<T> found) =>
        Assert.Equal(expected, await found.ToListAsync(Token), EqualityComparer<T>.Default);

    private Dataset<Sale> Read(List<Sale> sales) =>
        cluster.Data.ReadJson<Sale>(_folder.Write("sales.json", string.Join('\n', sales.Select(sale => JsonSerializer.Serialize(sale)))));

    private async Task CompareAsync(int count)
    {
        var random = new Random(1);
        var sales = Enumerable.Range(0, count)
            .Select(id => new Sale(id, Day(random.Next(1, 9), (DateTimeKind)random.Next(2)), random.Next(count / 20))).ToList();
        var data = Read(sales);
        var groups = sales.GroupBy(KeyOf).OrderBy(g => g.Key).ToList();

        await EqualAsync(groups.Select(g => g.Key), data.Select(KeyOf).Distinct());
        await EqualAsync(groups.Select(g => KeyValuePair.Create(g.Key, g.LongCount())), data.Select(KeyOf).CountByKey());
        await EqualAsync(groups.Select(g => g.First()), data.DistinctBy(KeyOf));
        await EqualAsync(
            groups.Select(g => (g.Key, g.Sum(sale => (long)sale.Id), g.MinBy(sale => sale.Day)!, g.MaxBy(sale => sale.Day)!)),
            data.GroupBy(KeyOf).Select(g => (g.Key, g.Sum(sale => (long)sale.Id), g.MinBy(sale => sale.Day), g.MaxBy(sale => sale.Day))));
        await EqualAsync(sales.OrderBy(sale => sale.Day), data.OrderBy(sale => sale.Day));
        await EqualAsync(
            sales.OrderBy(sale => sale.Shop).ThenByDescending(sale => sale.Day),
            data.OrderBy(sale => sale.Shop).ThenByDescending(sale => sale.Day));
        Assert.Equal(groups.Sum(g => g.Count() * g.Count()), await data.Join(data, KeyOf, KeyOf, (_, _) => 1).CountAsync(Token));

        static (DateTime? Day, int Shop) KeyOf(Sale sale) => (sale.Day.Day == 1 ? null : sale.Day, sale.Shop);
    }

    public sealed record Sale(int Id, DateTime Day, int Shop);
}
