using System.Text.Json;
using Cluster.Learning;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Learning;

/// <summary>Tests ambiguous targets, settings and rows.</summary>
[Collection(nameof(SharedLearningCluster))]
public sealed class ModelInputTests(SharedLearningCluster shared) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => shared.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("True False", "true", 0)]
    [InlineData("TRUE FALSE", "false", 1)]
    [InlineData("true false", "\"False\"", 1)]
    [InlineData("01067 80331", "1067", 0)]
    [InlineData("01067 80331", "\"1067\"", 0)]
    [InlineData("01067 80331", "80331.0", 1)]
    [InlineData("01067 1067", "1067", 1)]
    [InlineData("0.5 1.5", "1.5", 1)]
    [InlineData("9007199254740992 9007199254740993", "9007199254740993.0", 1)]
    [InlineData("9007199254740992 7", "9007199254740993", null)]
    [InlineData("01067 001067", "1067", null)]
    [InlineData("1.1 2.0", "\"1.10\"", null)]
    [InlineData("red green", "\"blue\"", null)]
    public async Task Category_SpelledOtherwise_IsFoundOrReported(string categories, string json, int? expected)
    {
        var rows = categories.Split(' ').Select((category, place) => $"{category},{place}");
        var table = await ReadAsync("kind,y", rows, new TableOptions { Categories = ["kind"], HasHeader = true });
        var pipeline = new Pipeline(new OneHotEncoder { IgnoreUnknown = true }, new LinearRegression());
        await Cluster.Models.PublishAsync("kinds", await pipeline.FitAsync(table, "y", null, Token), Token);

        var prediction = await Cluster.Models.PredictAsync("kinds", new { kind = JsonSerializer.Deserialize<JsonElement>(json) }, Token);

        Assert.Equal(expected ?? 0.5, prediction.Number!.Value, 1e-9);
        Assert.Equal(expected is null ? 1 : 0, prediction.Warnings.Count);
        Assert.All(prediction.Warnings, warning => Assert.StartsWith($"'{json.Trim('"')}' did not occur in column 'kind'", warning));
    }

    [Theory]
    [InlineData("2025-01-0#", "2025-02-01", 32, "dates")]
    [InlineData("#%", "12%", 12)]
    [InlineData("#%", "0.12", 12)]
    [InlineData("$#", "$5.50", 5.5)]
    [InlineData("#", "1.234", 1.234)]
    public async Task Number_WrittenAsInTheTable_IsServed(string form, string given, double expected, string kind = "numbers")
    {
        var table = await ReadAsync("x,y", Enumerable.Range(1, 9).Select(y => form.Replace('#', (char)('0' + y)) + $",{y}"));
        await Cluster.Models.PublishAsync("forms", await new LinearRegression().FitAsync(table, "y", null, Token), Token);

        Assert.Equal(expected, (await Cluster.Models.PredictAsync("forms", new { x = given }, Token)).Number!.Value, 1e-6);
        Assert.Contains($"holds {kind}", await FailureAsync(Cluster.Models.PredictAsync("forms", new { x = "1,234" }, Token)));
    }

    [Fact]
    public async Task MaxFeatures_OnePointZero_IsAllFeatures_AndOneIsOne()
    {
        var table = await Cluster.Learning.ReadAsync(LearningCluster.File("diabetes.csv"), null, Token);
        var tree = new DecisionTreeRegressor { MaxDepth = 3, RandomState = 1 };
        var (all, one) = (await ImportancesAsync(tree), await ImportancesAsync(tree with { MaxFeatures = 0.1 }));

        Assert.NotEqual(all, one);
        Assert.Equal(all, await ImportancesAsync(tree with { MaxFeatures = 1.0 }));
        Assert.Equal(all, await ImportancesAsync(tree with { MaxFeatures = 10.0 }));
        Assert.Equal(all, await ImportancesAsync((TreeEstimator)tree with { MaxFeatures = 1.0 }));
        Assert.Equal(one, await ImportancesAsync((TreeEstimator)tree with { MaxFeatures = 0.1 }));
        Assert.Equal(one, await ImportancesAsync(tree with { MaxFeatures = 1 }));
        var search = await new GridSearch(tree, folds: 2) { ["MaxFeatures"] = [1, 1.0] }.FitAsync(table, "target", null, Token);
        Assert.Equal([tree with { MaxFeatures = 1 }, tree with { MaxFeatures = 1.0 }], search.Trials.Select(trial => trial.Estimator));

        async Task<IReadOnlyList<double>> ImportancesAsync(Estimator estimator) =>
            (await estimator.FitAsync(table, "target", null, Token)).Report.FeatureImportances;
    }

    [Fact]
    public void MaxFeatures_GivenAndReadAsNumbers_KeepsItsValue()
    {
        (int? count, double? share) = (3, 0.5);
        double? read = new DecisionTreeClassifier { MaxFeatures = count }.MaxFeatures;

        Assert.Equal(3, read);
        Assert.Equal(1, ((TreeEstimator)new RandomForestRegressor { MaxFeatures = 1.0 }).MaxFeatures);
        Assert.Null(((TreeEstimator)new RandomForestRegressor() with { MaxFeatures = null }).MaxFeatures);
        Assert.True(new DecisionTreeClassifier { MaxFeatures = share }.MaxFeatures < 1);
    }

    [Fact]
    public async Task Classifier_TargetWithFractions_IsRefused()
    {
        var table = await ReadAsync("area,price", ["40,101", "45,114.75", "50,128"]);

        var error = await FailureAsync(new DecisionTreeClassifier().FitAsync(table, "price", null, Token));

        Assert.Contains("Column 'price' has numbers such as 114.75, which are not classes. Use a regression", error);
    }

    [Fact]
    public async Task Classifier_OneClass_NamesIt()
    {
        var (train, _) = (await ReadAsync("x,y", ["1,ok", "2,ok", "3,bad"])).TrainTestSplit(1, shuffle: false);

        foreach (var estimator in new Estimator[] { new LogisticRegression(), new LinearSVC(), new SVC() })
            Assert.Contains("All training rows have 'ok' in column 'y'", await FailureAsync(estimator.FitAsync(train, "y", null, Token)));
    }

    [Theory]
    [InlineData("5")]
    [InlineData("red")]
    public async Task Imputer_ColumnWithoutValuesInTraining_LeavesItOut(string rare)
    {
        var table = await ReadAsync("rare,x,y", Enumerable.Range(0, 12).Select(x => $"{(x == 11 ? rare : "")},{x},{2 * x}.5"));
        var (train, test) = table.TrainTestSplit(3, shuffle: false);
        var pipeline = new Pipeline(new SimpleImputer(), new StandardScaler(), new OneHotEncoder(), new LinearRegression());

        var model = await pipeline.FitAsync(train, "y", null, Token);
        await Cluster.Models.PublishAsync("rare", model, Token);

        Assert.Equal(("x", "rare"), (Assert.Single(model.Report.Features), Assert.Single(model.Report.EmptyColumns)));
        Assert.Equal(1, (await model.ScoreAsync(test, Token)).Score, 1e-9);
        Assert.Equal(40.5, (await Cluster.Models.PredictAsync("rare", new { rare, x = 20 }, Token)).Number!.Value, 1e-9);
        Assert.Contains("No training row has a value in rare", await FailureAsync(pipeline.FitAsync(train.Drop("x"), "y", null, Token)));
        var infinite = Cluster.Models.PredictAsync("rare", new { x = double.PositiveInfinity }, Token);
        Assert.Contains("infinite value in column 'x'", await FailureAsync(infinite));
    }

    private static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;

    private Task<LearningTable> ReadAsync(string header, IEnumerable<string> rows, TableOptions? options = null) =>
        Cluster.Learning.ReadAsync(_folder.Write("table.csv", string.Join('\n', rows.Prepend(header))), options, Token);
}
