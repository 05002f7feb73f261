using Cluster.Data;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class PipelinePredictTests(SharedLearningCluster shared) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => shared.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Predict_BeforeAndAfterShuffles_KeepsTheOrder()
    {
        var (items, rows) = await PrepareAsync("in-order");

        var plain = await items.Predict("in-order").ToListAsync(Token);
        var mixed = await items.Concat(items.OrderByDescending(item => item.Id)).Concat(items.Where(item => item.Id % 2 == 0))
            .Predict("in-order").Where(made => made.Label == "yes").Predict("in-order", made => new { the_size = made.Item.Id % 2 })
            .Select(made => (made.Item.Item.Id, made.Label)).Take(5500).ToListAsync(Token);

        Assert.Equal(
            rows.Select(row => (row, row.TheSize > 0 ? "yes" : "no", row.TheSize > 0 ? 1.0 : 0, 1)),
            plain.Select(made => (made.Item, made.Label!, made.Scores[1], made.Version)));
        Assert.Equal(
            rows.Concat(rows.OrderByDescending(row => row.Id)).Concat(rows.Where(row => row.Id % 2 == 0)).Where(row => row.TheSize > 0)
                .Select(row => (row.Id, (string?)(row.Id % 2 > 0 ? "yes" : "no"))).Take(5500),
            mixed);
    }

    [LongestFact]
    public async Task Predict_WhatDoesNotFit_SaysWhy()
    {
        var (items, _) = await PrepareAsync("unfit");

        await Assert.ThrowsAsync<ModelNotFoundException>(() => items.Predict("absent").CountAsync(Token));
        var column = await Assert.ThrowsAsync<ClusterException>(() => items.Predict("unfit", item => new { item.Id }).CountAsync(Token));
        var value = await Assert.ThrowsAsync<JobFailedException>(
            () => items.Predict("unfit", item => new { TheSize = item.Id == 700 ? "big" : "1" }).CountAsync(Token));

        Assert.Contains("has no property for: the_size", column.Message);
        Assert.Contains("""Version 1 of the model unfit rejects the row {"the_size":"big"}""", value.Message);
    }

    [LongFact]
    public async Task PredictAsync_TakesTheItemsOfAPipeline_ButNoTuple()
    {
        var train = await Cluster.Learning.ReadAsync(_folder.Write("days.csv", "week_day,y\nMonday,work\nSunday,rest\n"), null, Token);
        var model = await new Pipeline(new OneHotEncoder(), new DecisionTreeClassifier()).FitAsync(train, "y", null, Token);
        await Cluster.Models.PublishAsync("items", model, Token);
        object[] rows = [new Visit { Id = 1, WeekDay = DayOfWeek.Sunday }, new { week_day = DayOfWeek.Monday }];

        Assert.Equal(["rest", "work"], (await Cluster.Models.PredictManyAsync("items", rows, Token)).Select(made => made.Label));
        await Assert.ThrowsAsync<LearningFailedException>(() => Cluster.Models.PredictAsync("items", (Id: 1, week_day: "Monday"), Token));
    }

    private async Task<(Dataset<Parcel>, List<Parcel>)> PrepareAsync(string name)
    {
        var train = await Cluster.Learning.ReadAsync(_folder.Write("train.csv", "the_size,y\n0,no\n1,yes\n"), null, Token);
        await Cluster.Models.PublishAsync(name, await new DecisionTreeClassifier().FitAsync(train, "y", null, Token), Token);
        var rows = Enumerable.Range(0, 3000).Select(id => new Parcel(id, id % 7)).ToList();
        var file = _folder.Write("items.csv", "id,the_size\n" + string.Concat(rows.Select(row => $"{row.Id},{row.TheSize}\n")));
        return (Cluster.Data.ReadCsv<Parcel>(file), rows);
    }

    public sealed record Parcel(int Id, int TheSize);

    private sealed class Visit
    {
        public int Id;
        public DayOfWeek WeekDay;
    }
}
