using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Onnx;
using Cluster.Learning.Running;
using Cluster.Learning.Serving;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class DateTests(SharedLearningCluster shared) : TuningTest(shared)
{
    [LongestFact]
    public async Task Parts_OnSilosAndInOnnxRuntime_AreThoseOfPandas()
    {
        var (graph, parts, file) = (new OnnxGraph(), Enum.GetValues<DateParts>(), Path.Combine(Folder, "dates.onnx"));
        var input = graph.AddInput("days", OnnxType.Double);
        foreach (var part in parts)
            graph.AddOutput($"{part}", new DateGraph(graph).Add(input, part), OnnxType.Double, 1);
        await File.WriteAllBytesAsync(file, graph.ToFile(new Dictionary<string, string>()), Token);

        var rows = await Python.RunAsync("""
            import json, sys, numpy, onnxruntime, pandas
            edges = numpy.array(['0001-01-01', '1969-12-31T23:59:59.999', '2024-02-29T23:59:59.999999', '9999-12-31T23:59:59'], 'M8[us]')
            days = numpy.arange('1896-01-01', '2105-01-01', dtype='M8[D]')
            times = numpy.concatenate([edges, days + (numpy.arange(len(days)) % 1440).astype('m8[m]')])
            days, index = times.astype('int64') / 86400e6, pandas.DatetimeIndex(times)
            parts = numpy.column_stack([index.year, index.month, index.day, index.weekday, index.dayofyear, index.hour, index.minute])
            got = onnxruntime.InferenceSession(sys.argv[1]).run(None, {'days': days[:, None]})
            numpy.testing.assert_array_equal(numpy.hstack(got), parts)
            print(json.dumps(numpy.column_stack([days, parts]).tolist()))
            """, file);

        Assert.DoesNotContain(
            rows.Deserialize<double[][]>()!, row => !parts.Select(part => new DateFeature("", part).Read(row[0])).SequenceEqual(row[1..]));
    }

    [LongFact]
    public async Task Model_WithFilledAndScaledDates_AnswersAlikeInOnnxRuntime()
    {
        var onnx = new OnnxCheck(Client, Folder);
        var pipeline = new Pipeline(new DateEncoder(), new SimpleImputer(), new StandardScaler(), new OneHotEncoder(), new Ridge());

        await onnx.AddAsync(
            "dates",
            await FitAsync(pipeline, await SalesAsync()),
            [new() { ["day"] = "2025-01-12T12:00:00", ["shop"] = "a" }, new() { ["x"] = "2" }]);

        await onnx.AssertSameAnswersAsync();
    }

    [Fact]
    public async Task Model_LearnsWeekends_AndPredictsLaterDates()
    {
        var features = new ColumnTransformer
        {
            ["day"] = [new SimpleImputer(), new DateEncoder { Parts = DateParts.Month | DateParts.Weekday }],
            ["x"] = [new StandardScaler()],
            ["shop"] = [new OneHotEncoder()],
        };
        var model = await ReloadAsync(await FitAsync(new Pipeline(features, new DecisionTreeRegressor()), await SalesAsync()));
        await Client.Models.PublishAsync("weekends", model, Token);

        Assert.Equal(["day", "x", "day.Month", "day.Weekday", "shop=a", "shop=b"], model.Report.Features);
        Assert.Empty(model.Report.Warnings);
        var later = await ReadAsync(Write("x,day,shop", "1,28.02.2031,a", "1,01.03.2031,a"));
        Assert.Equal([1, 9], await model.PredictValuesAsync(later, Token));
        Assert.Equal(9, (await PredictAsync("2031-03-02")).Number);
        Assert.Contains("not a date", (await Assert.ThrowsAsync<LearningFailedException>(() => PredictAsync("20310302"))).Message);

        Task<ModelPrediction> PredictAsync(string day) => Client.Models.PredictAsync("weekends", new { day, x = 1, shop = "b" }, Token);
    }

    [Fact]
    public async Task Encoder_WithoutDates_IsRefused() => await AssertRefusedAsync(
        "no column of dates", new Pipeline(new DateEncoder(), new Ridge()), await ReadAsync(Write("x,y", "1,2", "3,4")));

    [Fact]
    public async Task Encoder_DatesAboveATotalThatIsNoSum_NamesThatValue() => await AssertRefusedAsync(
        "Total",
        new Pipeline(new DateEncoder(), new Ridge()),
        await ReadAsync(Write(["day,y", .. Enumerable.Range(1900, 120).Select(year => $"{year}-01-31,1"), "Total,7"])));

    // 6 January 2025 is a Monday.
    private Task<LearningTable> SalesAsync() => ReadAsync(Write(Enumerable.Range(0, 3000)
        .Select(row => $"{"ab"[row % 2]},{new DateOnly(2025, 1, 6).AddDays(row % 700):O},{row % 3},{(row % 7 < 5 ? 1 : 9)}")
        .Prepend("shop,day,x,y").Append("a,,1,1")));
}
