using System.Globalization;
using Cluster.Learning;
using Parquet.Serialization;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class MissingCategoryTests(SharedLearningCluster shared) : PitfallTest(shared)
{
    // A pool adds 100 to the price.
    [LongTheory]
    [InlineData("pool.csv", "extra", "Pool", "None", "ridge")]
    [InlineData("tick.csv", "pool", "x", "", "ridge")]
    [InlineData("tick.csv", "pool", "x", "", "forest")]
    public async Task NoneAndEmptyCells_AreCategoriesOfTheirOwn(string file, string column, string with, string without, string model)
    {
        var fitted = await FitAsync(Table(file), $"--target price --model {model} --publish pools");

        var rows = new[] { with, without }.Select(value => new Dictionary<string, object> { [column] = value, ["area"] = 100 });
        var prices = await Client.Models.PredictManyAsync("pools", rows, Token);

        Assert.InRange(fitted.GetProperty("score").GetDouble(), 0.97, 1);
        Assert.Equal(100, prices[0].Number!.Value - prices[1].Number!.Value, 15.0);
        Assert.Empty(prices.SelectMany(price => price.Warnings));
    }

    [LongTheory]
    [InlineData("ridge", true)]
    [InlineData("ridge --category pool", false)]
    [InlineData("boosting", false)]
    public async Task Tick_WrittenAsOne_IsLearnedOrReported(string model, bool warns)
    {
        var file = Write(File.ReadLines(Table("tick.csv")).Select(line => line.Replace("x", "1")));

        var fitted = await FitAsync(file, $"--target price --model {model}");

        Assert.Equal(warns, Warnings(fitted).Contains("Column 'pool' has one number and gaps"));
        Assert.Equal(warns, fitted.GetProperty("score").GetDouble() < 0.9);
    }

    [LongFact]
    public async Task Row_WithoutAnyTick_IsAnOrdinaryRow()
    {
        var table = await ReadAsync(Write("a,b,y", "x,,1.5", ",x,2.5", ",,3.5", "x,x,4.5"));
        var model = await FitAsync(new Pipeline(new OneHotEncoder(), new DecisionTreeRegressor()), table);

        var score = await model.ScoreAsync(table, Token);

        Assert.Equal((1.0, 0), (score.Score, score.Warnings.Count));
    }

    [LongFact]
    public async Task None_InTheTarget_IsAClass()
    {
        await FitAsync(Table("pain.csv"), "--target pain --model tree --publish pain");

        Assert.Equal("None", (await Client.Models.PredictAsync("pain", new { score = 0.5 }, Token)).Label);
    }

    [LongTheory]
    [InlineData("NA Mild Severe", "--not-missing NA", "NA")]
    [InlineData("None 1 2", "--category y", "None")]
    [InlineData("? 1 2", "--category y --not-missing ?", "?")]
    public async Task Marker_InTheTarget_IsReported_AndTheRemedyKeepsItsClass(string classes, string remedy, string marker)
    {
        var file = Write(Enumerable.Range(0, 30).Select(i => $"{i % 3}.5,{classes.Split(' ')[i % 3]}").Prepend("x,y"));

        var dropped = await FitAsync(file, "--target y --model tree");
        var kept = await FitAsync(file, $"--target y --model tree --publish classes {remedy}");

        Assert.Contains($"In 10 rows, the target 'y' has '{marker}'", Warnings(dropped));
        Assert.All(remedy.Split(' ').Where(word => word[0] == '-'), option => Assert.Contains(option, Warnings(dropped)));
        Assert.Equal("", Warnings(kept));
        Assert.Equal(marker, (await Client.Models.PredictAsync("classes", new { x = 0.5 }, Token)).Label);
        Assert.Contains($"The model knows '{marker}' in column 'y'", (await RunAsync("score", "classes", file)).Error);
    }

    [LongFact]
    public async Task Marker_InAFeature_MeansTheSameInEveryPrediction()
    {
        var file = Write(Enumerable.Range(0, 40).Select(i => (i % 4) switch { 0 => "NA,9.5", 1 => ",5.5", _ => "EU,1.5" }).Prepend("r,y"));
        var parquet = Path.Combine(Folder, "regions.parquet");
        await ParquetSerializer.SerializeAsync([new { r = "NA" }], parquet, cancellationToken: Token);

        var table = await Client.Learning.ReadAsync(file, new TableOptions { MissingValues = ["NA"] }, Token);
        var merged = await FitAsync(new Pipeline(new OneHotEncoder(), new LinearRegression()), table);
        await Client.Models.PublishAsync("merged", merged, Token);
        var served = await Client.Models.PredictAsync("merged", new { r = "NA" }, Token);
        await FitAsync(file, "--target y --model tree --publish apart");

        Assert.Equal(["r=EU", "r=(missing)"], merged.Report.Features);
        Assert.Equal(7.5, served.Number!.Value, 1e-9);
        Assert.Empty(served.Warnings);
        Assert.Equal(7.5, (await merged.PredictValuesAsync(await ReadAsync(parquet), Token))[0], 1e-9);
        Assert.Equal(["EU"], (await Client.Models.DescribeAsync("merged", Token)).Inputs[0].Categories);
        var apart = await Client.Models.PredictManyAsync("apart", [new { r = "NA" }, new { r = "" }], Token);
        Assert.Equal([9.5, 5.5], apart.Select(answer => answer.Number!.Value));
    }

    [LongTheory]
    [InlineData(ImputerStrategy.Mean, 9.5)]
    [InlineData(ImputerStrategy.MostFrequent, 3.5)]
    public async Task Imputer_FillsCategories_OnlyWithMostFrequent(ImputerStrategy strategy, double expected)
    {
        var table = await ReadAsync(Write("r,y", ",9.5", "EU,1.5", "EU,1.5", "EU,1.5", "US,0.5"));
        var imputer = new SimpleImputer { Strategy = strategy };
        var boosting = new HistGradientBoostingRegressor { MinSamplesLeaf = 1 };
        var many = await ReadAsync(Write(Enumerable.Range(0, 80).Select(i => i % 4 == 0 ? ",9.5" : "EU,1.5").Prepend("r,y")));

        var tree = await FitAsync(new Pipeline(imputer, new OneHotEncoder(), new DecisionTreeRegressor()), table);
        var boosted = await FitAsync(new Pipeline(imputer, boosting), many);

        Assert.Equal(expected, (await tree.PredictValuesAsync(table, Token))[0], 1e-9);
        Assert.Equal(expected, (await boosted.PredictValuesAsync(many, Token))[0], 1e-3);
    }

    // Release 0.4.0 trained the model and wrote the expected values. It read None in a text file as missing, and filled it with Pool.
    [LongFact]
    public async Task Model_OfRelease4_KeepsItsPredictions()
    {
        var expected = await File.ReadAllLinesAsync(LearningCluster.File("onnx/extras_031f0da.txt"), Token);

        Assert.Equal(expected, await PredictEverywhereAsync(LearningCluster.File("onnx/extras_031f0da.onnx")));
    }

    private async Task<IEnumerable<string>> PredictEverywhereAsync(string file)
    {
        var rows = "Pool,Shed,None,none,NA,,Barn".Split(',').Select(extra => new { extra, area = 100 }).ToArray();
        var (csv, parquet) = (Write(rows.Select(row => $"{row.extra},100").Prepend("extra,area")), Path.Combine(Folder, "in.parquet"));
        await ParquetSerializer.SerializeAsync(rows, parquet, cancellationToken: Token);
        await Client.Models.PublishAsync("extras", file, null, Token);
        var model = await Client.Learning.LoadOnnxAsync(file, Token);
        model.Warning += (_, _) => { };

        List<double> values = [.. (await Client.Models.PredictManyAsync("extras", rows, Token)).Select(answer => answer.Number!.Value)];
        foreach (var input in new[] { csv, parquet, Write("extra,area", "None,100"), Write("extra,area", "Shed,None") })
        {
            values.AddRange(await model.PredictValuesAsync(await ReadAsync(input), Token));
            await PredictAsync("extras", input);
            values.AddRange(File.ReadLines(Path.Combine(Folder, "out.csv")).Skip(1)
                .Select(line => double.Parse(line.Split(',')[^1], CultureInfo.InvariantCulture)));
        }

        return values.Select(value => value.ToString("r", CultureInfo.InvariantCulture));
    }
}
