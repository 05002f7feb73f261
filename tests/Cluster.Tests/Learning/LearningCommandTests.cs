using System.Text.Json;
using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class LearningCommandTests(SharedLearningCluster shared) : IAsyncLifetime
{
    private FakeAppHost _appHost = null!;

    public async ValueTask InitializeAsync() => _appHost = await FakeAppHost.StartAsync();

    public ValueTask DisposeAsync() => _appHost.DisposeAsync();

    [LongestTheory]
    [InlineData("iris")]
    [InlineData("wine")]
    [InlineData("breast_cancer")]
    [InlineData("digits")]
    public async Task Fit_Classes_HasScikitLearnsScore(string table)
    {
        foreach (var (options, golden) in new[]
        {
            ("logistic --scale", "LogisticRegression_scaled"), ("svc", "SVC_rbf"), ("svc --scale", "SVC_rbf_scaled"),
            ("tree", "DecisionTreeClassifier"), ("forest", "RandomForestClassifier"),
        })
        {
            Assert.Equal(
                (golden, LearningCluster.ScoreOf(table, golden)),
                (golden, (await FitAsync(table, options)).GetProperty("score").GetDouble()));
        }
    }

    [Theory]
    [InlineData("linear", "LinearRegression")]
    [InlineData("ridge", "Ridge1")]
    [InlineData("svr --scale", "SVR_rbf_scaled")]
    [InlineData("forest", "RandomForestRegressor")]
    public async Task Fit_Numbers_HasScikitLearnsScore(string options, string golden) =>
        Assert.Equal(
            LearningCluster.ScoreOf("diabetes", golden),
            (await FitAsync("diabetes", options)).GetProperty("score").GetDouble(),
            options.StartsWith("svr", StringComparison.Ordinal) ? 1e-3 : 1e-9);

    [Fact]
    public async Task Fit_CategoriesAndMissingValues_HasScikitLearnsScore()
    {
        using var references = JsonDocument.Parse(
            await File.ReadAllTextAsync(LearningCluster.File("penguins.json"), TestContext.Current.CancellationToken));
        foreach (var reference in references.RootElement.EnumerateArray())
        {
            var (target, model) = (reference.GetProperty("target").GetString()!, reference.GetProperty("model").GetString()!);
            var fitted = await FitAsync("penguins", reference.GetProperty("scale").GetBoolean() ? $"{model} --scale" : model, target);
            // Both SVR solvers stop within 0.001 of the optimum.
            var tolerance = model == "svr" ? 1e-3 : 1e-9;
            Assert.True(Math.Abs(reference.GetProperty("score").GetDouble() - fitted.GetProperty("score").GetDouble()) < tolerance,
                $"{reference}, but {fitted.GetProperty("score")}");
        }
    }

    [Fact]
    public async Task Report_ReportsWhatWasDone()
    {
        var run = await RunAsync(
            "learning", "fit", LearningCluster.File("penguins.csv"), "--target", "species", "--model", "logistic", "--scale",
            "--random-state", "42");

        Assert.Equal("", string.Join("", run.Error.Split('\n').Where(line => line.StartsWith("error", StringComparison.Ordinal))));
        Assert.StartsWith("accuracy ", run.Output, StringComparison.Ordinal);
        Assert.Contains(
            "missing values filled: bill_length_mm, bill_depth_mm, flipper_length_mm, body_mass_g; missing is a category: sex; "
                + "one column for each category: island, sex",
            run.Output,
            StringComparison.Ordinal);
        Assert.Contains("Chinstrap", run.Output, StringComparison.Ordinal);
        Assert.Contains("island=Dream", run.Output, StringComparison.Ordinal);
        Assert.Contains("logistic regression, round", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RowsWithoutATarget_AreLeftOut()
    {
        var run = await RunAsync("learning", "fit", LearningCluster.File("penguins.csv"), "--target", "SEX", "--model", "tree");

        Assert.Contains("11 rows without sex left out", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ExitCode.Usage, "--test-size 2.5 is not valid", "--target", "target", "--test-size", "2.5")]
    [InlineData(ExitCode.Usage, "The table has no column 'x'", "--target", "x")]
    [InlineData(ExitCode.Usage, "--target", "--model", "tree")]
    [InlineData(ExitCode.Failed, "takes up to 1,000 classes", "--target", "price", "--model", "logistic")]
    public async Task WrongUse_IsExplained(int exitCode, string message, params string[] options)
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write(
            "table.csv", "price,target\n" + string.Concat(Enumerable.Range(0, 1500).Select(row => $"{row}.5,{row % 2}\n")));
        var run = await RunAsync(["learning", "fit", file, .. options]);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fit_FewPricesWithFractions_IsARegression()
    {
        using var folder = new TemporaryFolder();
        var rows = Enumerable.Range(10, 18).Select(row => $"{row},{5 * row}.25\n");
        var file = folder.Write("prices.csv", "area,price\n" + string.Concat(rows));

        var fitted = (await RunAsync("learning", "fit", file, "--target", "price", "--json")).Document;

        Assert.Empty(fitted.GetProperty("classes").EnumerateArray());
        Assert.InRange(fitted.GetProperty("score").GetDouble(), 0.8, 1);
    }

    [Fact]
    public async Task Fit_TableWithARowOfTotals_LeavesItOut()
    {
        using var folder = new TemporaryFolder();
        var rows = Enumerable.Range(1, 10).Select(row => $"{(row % 2 == 0 ? "east" : "west")},{row},{10 * row}\n");
        var file = folder.Write("flats.csv", $"side,size,rent\n{string.Concat(rows)}Total,55,550\n");
        var plain = folder.Write("plain.csv", $"side,size,rent\n{string.Concat(rows)}");

        Assert.Equal(await ScoreAsync(plain), await ScoreAsync(file));

        async Task<double> ScoreAsync(string path) =>
            (await RunAsync(["learning", "fit", path, "--target", "rent", "--model", "ridge", "--random-state", "1", "--json"])).Document
            .GetProperty("score").GetDouble();
    }

    [Fact]
    public async Task Predict_EqualsSignsInNamesAndValues_AreDistinguished_AndAnUnknownCategoryIsReported()
    {
        using var folder = new TemporaryFolder();
        var rows = Enumerable.Range(0, 12).Select(row => row % 2 == 0 ? "<=50K,1,basic\n" : ">50K,1,gold\n");
        var file = folder.Write("bands.csv", "band,age>=40,offer\n" + string.Concat(rows));
        await RunAsync("learning", "fit", file, "--target", "offer", "--model", "tree", "--publish", "band");

        var known = await RunAsync("learning", "predict", "band", "band=<=50K", "age>=40=1");
        var unknown = await RunAsync("learning", "predict", "band", "band=none", "age>=40=1");
        var json = await RunAsync("learning", "predict", "band", "band=none", "age>=40=1", "--json");

        Assert.Equal(("basic", ""), (known.Output.Trim(), known.Error));
        Assert.StartsWith("warning: 'none' did not occur in column 'band'", unknown.Error, StringComparison.Ordinal);
        Assert.Single(json.Document.GetProperty("warnings").EnumerateArray());
    }

    [LongestFact]
    public async Task Fit_WithSettingsAndFolds_HasScikitLearnsScores()
    {
        var expected = await Python.RunAsync("""
            import json, sys, pandas
            from sklearn.model_selection import cross_val_score, train_test_split
            from sklearn.tree import DecisionTreeClassifier
            x = pandas.read_csv(sys.argv[1])
            y = x.pop('target')
            x, x_test, y, y_test = train_test_split(x, y, test_size=0.2, random_state=42, stratify=y)
            tree = DecisionTreeClassifier(random_state=42, max_depth=2, class_weight='balanced')
            print(json.dumps([*cross_val_score(tree, x, y, cv=3), tree.fit(x, y).score(x_test, y_test)]))
            """, LearningCluster.File("breast_cancer.csv"));

        var fitted = await FitAsync("breast_cancer", "tree --stratify --folds 3 --set max_depth=2 --set ClassWeight=balanced");

        var scores = fitted.GetProperty("ranking")[0].GetProperty("scores").EnumerateArray().Append(fitted.GetProperty("score"));
        Assert.Equal(expected.Deserialize<double[]>(), scores.Select(score => score.GetDouble()));
    }

    [LongFact]
    public async Task Auto_RanksTheModels_NamesThoseThatFail_AndTrainsTheBest()
    {
        var fitted = await FitAsync("penguins", "auto --folds 2 --set NEstimators=0", "body_mass_g");

        var ranking = fitted.GetProperty("ranking").EnumerateArray().ToList();
        var scores = ranking[..^1].ConvertAll(model => model.GetProperty("score").GetDouble());
        Assert.Equal(scores.OrderDescending(), scores);
        Assert.Contains("a forest needs at least one tree", ranking[^1].GetProperty("error").GetString());
        var best = ranking[0].GetProperty("model").GetString();
        var alone = await FitAsync("penguins", best + (ranking[0].GetProperty("scale").GetBoolean() ? " --scale" : ""), "body_mass_g");
        Assert.Equal(best, fitted.GetProperty("model").GetString());
        Assert.Equal(alone.GetProperty("score").GetDouble(), fitted.GetProperty("score").GetDouble());
    }

    [LongestFact]
    public async Task Auto_OnText_LeavesOutSlowModels_AndThoseWithoutTheWeights()
    {
        var fitted = await FitAsync("books", "auto --folds 2 --set ClassWeight=balanced --set NEstimators=3", "book");

        Assert.Equal(
            ["bayes: It has no ClassWeight.", "boosting: It is slow on free text."],
            fitted.GetProperty("ranking").EnumerateArray().Where(model => model.GetProperty("scores").GetArrayLength() == 0)
                .Select(model => $"{model.GetProperty("model")}: {model.GetProperty("error")}"));
    }

    [Theory]
    [InlineData("--set Depth=3", "RandomForestClassifier has no setting 'Depth'")]
    [InlineData("--set MaxDepth", "Write Name=Value")]
    [InlineData("--model ridge --set ClassWeight=balanced", "Ridge has no setting 'ClassWeight'")]
    [InlineData("--model auto --set Depth=3", "No model for this table has a setting 'Depth'")]
    [InlineData("--folds 100", "too few for 100 folds")]
    public async Task Fit_InvalidChoice_IsRefused(string options, string words) => Assert.Contains(
        words, (await RunAsync(["learning", "fit", LearningCluster.File("iris.csv"), "--target", "target", .. options.Split(' ')])).Error);

    [Fact]
    public async Task KMeansAndPca_Iris_HaveScikitLearnsFigures()
    {
        var iris = LearningCluster.File("iris.csv");

        var clusters = await RunAsync("learning", "kmeans", iris, "--drop", "target", "--clusters", "3", "--set", "n_init=10");
        var pca = await RunAsync("learning", "pca", iris, "--drop", "target", "--components", "0.95", "--json");
        var fit = await RunAsync("learning", "fit", iris, "--target", "target", "--model", "tree", "--components", "1");

        Assert.StartsWith("3 clusters; silhouette 0.5528; inertia 78.8514", clusters.Output, StringComparison.Ordinal);
        var shares = pca.Document.GetProperty("pca").GetProperty("explainedVarianceRatio");
        Assert.Equal([0.9246, 0.0531], shares.EnumerateArray().Select(share => Math.Round(share.GetDouble(), 4)));
        Assert.Contains("1 principal component;", fit.Output, StringComparison.Ordinal);
    }

    private async Task<JsonElement> FitAsync(string table, string options, string target = "target") => (await RunAsync(
        [
            "learning", "fit", LearningCluster.File(table + ".csv"), "--target", target, "--test-size", "0.2", "--random-state", "42",
            "--json", "--model", .. options.Split(' '),
        ]))
            .Document;

    private async Task<CliRun> RunAsync(params string[] args) =>
        await CliRun.RunAsync(
            _appHost.Folder,
            args,
            (_, _, _) => Task.FromResult(new ClusterConnection(shared.Cluster.Client)),
            cancellationToken: TestContext.Current.CancellationToken);
}
