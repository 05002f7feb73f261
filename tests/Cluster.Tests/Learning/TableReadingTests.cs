using System.Globalization;
using Cluster.Learning;
using Parquet.Serialization;

namespace Cluster.Tests.Learning;

/// <summary>Tests how training reads real-world files. <c>OneMeaningTests</c> covers the rules that all readers share.</summary>
[Collection(nameof(SharedLearningCluster))]
public sealed class TableReadingTests(SharedLearningCluster shared) : IDisposable
{
    private static readonly Pipeline Linear = new(new OneHotEncoder(), new LinearRegression());

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData("yyyy-MM-dd")]
    [InlineData("dd/MM/yyyy")]
    public async Task Dates_AreDays_SoThatAModelFindsTheTrend(string format)
    {
        var days = Enumerable.Range(0, 40).Select(day => (Day: new DateOnly(2025, 1, 1).AddDays(day), Sales: 100 + (3 * day)));
        var table = await ReadAsync("sales.csv", ["day,sales", .. days.Select(row => $"{Format(row.Day)},{row.Sales}")]);

        var model = await Linear.FitAsync(table, "sales", null, Token);

        Assert.Equal(280, (await PredictAsync(model, "day", "2025-03-02"))[0], 6);
        Assert.Contains("'day' holds dates", Assert.Single(table.Warnings));
        Assert.Empty(table.Drop("day").Warnings);

        string Format(DateOnly day) => day.ToString(format, CultureInfo.InvariantCulture);
    }

    [LongFact]
    public async Task Percentages_AreFractions()
    {
        var table = await ReadAsync("rates.csv", ["rate,y", .. Enumerable.Range(1, 30).Select(rate => $"{rate}%,{2 * rate}")]);

        Assert.Equal(100, (await PredictAsync(await Linear.FitAsync(table, "y", null, Token), "rate", "0.5"))[0], 6);
    }

    [LongTheory]
    [InlineData("007", "010")]
    [InlineData("9007199254740992", "9007199254740993")]
    public async Task Ids_AsTheTarget_AreClassesAsWritten(string one, string other)
    {
        var table = await ReadAsync("ids.csv", ["x,id", $"0,{one}", $"10,{other}", $"1,{one}", $"11,{other}"]);

        var model = await new DecisionTreeClassifier().FitAsync(table, "id", null, Token);

        Assert.Equal([one, other], model.Report.Classes);
    }

    [LongFact]
    public async Task LongIdsAndDates_InParquet_AreReadAsInCsv()
    {
        Order[] orders = [new(9007199254740992, new DateOnly(2025, 1, 1)), new(9007199254740993, new DateOnly(2025, 1, 2))];
        await ParquetSerializer.SerializeAsync(orders, _folder.File("orders.parquet"), cancellationToken: Token);

        var table = await ReadAsync("orders.parquet");

        Assert.Equal(["9007199254740992", "9007199254740993"], table.Schema.Find("Sku").Categories);
        var model = await Linear.FitAsync(table, "Day", null, Token);
        Assert.Equal(20090, (await PredictAsync(model, "Sku", "9007199254740993"))[0], 6);
    }

    [LongTheory]
    [InlineData("1,2,3+", "1,2")]
    [InlineData("01067,20095,80331", "01067,20095")]
    [InlineData("01067,20095,80331", "1067,20095")]
    [InlineData("True,False,maybe", "true,false")]
    public async Task Categories_ThatLookDifferentInAnotherTable_AreFound(string trained, string asked)
    {
        var table = await ReadAsync("train.csv", ["kind,rent", .. trained.Split(',').Select((kind, i) => $"{kind},{500 + (400 * i)}")]);

        var model = await Linear.FitAsync(table, "rent", null, Token);

        Assert.Equal([500, 900], (await PredictAsync(model, "kind", asked.Split(','))).Select(rent => Math.Round(rent, 6)));
        Assert.Contains("has '7' in line 2", await FailureAsync(PredictAsync(model, "kind", "7")));
    }

    [LongFact]
    public async Task Numbers_WithLeadingZerosInAnotherTable_AreNumbers()
    {
        var model = await Linear.FitAsync(await ReadAsync("train.csv", "month,y", "1,10", "2,20", "12,120"), "y", null, Token);

        var score = await model.ScoreAsync(await ReadAsync("test.csv", "month,y", "03,030", "04,040"), Token);

        Assert.Equal(1, score.Score, 6);
        Assert.Contains("It has 'May'", await FailureAsync(PredictAsync(model, "month", "May")));
    }

    [LongFact]
    public async Task Classes_ThatAreOnlyNumbersInTheTestTable_AreScored()
    {
        var table = await ReadAsync("train.csv", "x,rooms", "1,1", "2,2", "3,3+", "4,4+", "5,many");
        var model = await new DecisionTreeClassifier().FitAsync(table, "rooms", null, Token);

        Assert.Equal(1, (await model.ScoreAsync(await ReadAsync("test.csv", "x,rooms", "1,1", "2,2"), Token)).Score);
    }

    [LongFact]
    public async Task Partition_ThatThePathSpellsOut_IsNoColumn()
    {
        Directory.CreateDirectory(_folder.File("seed=1"));

        var table = await ReadAsync("seed=1/train.csv", "x,y", "1,2");

        Assert.Equal(["x", "y"], table.Schema.Columns.Select(column => column.Name));
    }

    private static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;

    private async Task<IReadOnlyList<double>> PredictAsync(TrainedModel model, string column, params string[] values) =>
        await model.PredictValuesAsync(await ReadAsync("new.csv", [$"{column},n", .. values.Select(one => $"{one},1")]), Token);

    private async Task<LearningTable> ReadAsync(string name, params string[] lines)
    {
        if (lines.Length > 0)
            await File.WriteAllLinesAsync(_folder.File(name), lines, Token);
        return await shared.Cluster.Client.Learning.ReadAsync(_folder.File(name), null, Token);
    }

    private sealed record Order(long Sku, DateOnly Day);
}
