using System.Globalization;
using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Onnx;
using Cluster.Learning.Running;
using Cluster.Learning.Serving;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Cluster.Tests.Learning;

/// <summary>Tests saving, publishing and using models, including those from other programs.</summary>
[Collection(nameof(SharedLearningCluster))]
public sealed class ModelsTests(SharedLearningCluster shared) : IDisposable
{
    private static readonly (string Target, Estimator Estimator)[] Trained =
    [
        ("body_mass_g", new LinearRegression()),
        ("species", new LogisticRegression()),
        ("sex", new LogisticRegression()),
        ("species", new LinearSVC()),
        ("species", new SVC()),
        ("sex", new SVC { Kernel = SupportVectorKernel.Poly, Coef0 = 1 }),
        ("body_mass_g", new SVR { C = 100 }),
        ("species", new RandomForestClassifier { NEstimators = 10, MaxDepth = 3, RandomState = 1 }),
        ("body_mass_g", new RandomForestRegressor { NEstimators = 10, RandomState = 1 }),
    ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => shared.Cluster.Client;

    public static TheoryData<int> Places => [.. Enumerable.Range(0, Trained.Length)];

    public void Dispose() => _folder.Dispose();

    /// <summary>The table, a file that was saved and loaded again, a published model and ONNX Runtime give the same answers.</summary>
    [Theory]
    [MemberData(nameof(Places))]
    public async Task SavedModel_EverywhereItIsUsed_PredictsTheSame(int place)
    {
        var (target, estimator) = Trained[place];
        var table = (await Cluster.Learning.ReadAsync(LearningCluster.File("penguins.csv"), cancellationToken: Token)).DropMissing(target);
        var model = await new Pipeline(new SimpleImputer(), new StandardScaler(), new OneHotEncoder(), estimator)
            .FitAsync(table, target, cancellationToken: Token);
        var expected = await model.PredictAsync(table, Token);
        var file = _folder.File("model.onnx");
        await model.SaveOnnxAsync(file, Token);

        var loaded = await Cluster.Learning.LoadOnnxAsync(file, Token);
        Assert.Equal(expected, await loaded.PredictAsync(table, Token));
        Assert.Equal(JsonSerializer.Serialize(model.Report), JsonSerializer.Serialize(loaded.Report));

        var rows = Penguins(target);
        await Cluster.Models.PublishAsync("penguins", file, cancellationToken: Token);
        var served = await Cluster.Models.PredictManyAsync("penguins", rows, Token);
        Assert.Equal(expected, served.Select(prediction => prediction.ToString()));

        var run = new OnnxRuntime().Load(await File.ReadAllBytesAsync(file, Token), new OnnxOptions())
            .Predict([.. rows.Select(row => JsonSerializer.SerializeToElement(row))]).ToList();
        Assert.Equal(served.Select(prediction => prediction.Label), run.Select(prediction => prediction.Label));
        // ONNX sums in a different order, and its trees return single precision.
        var tolerance = estimator is TreeEstimator ? 1e-6 : 1e-11;
        Assert.All(served.Zip(run), pair =>
        {
            Assert.Equal(pair.First.Number ?? 0, pair.Second.Number ?? 0, Math.Abs(pair.First.Number ?? 0) * tolerance);
            Assert.Equal(pair.First.Scores.Count, pair.Second.Scores.Count);
            Assert.All(pair.First.Scores.Zip(pair.Second.Scores), scores => Assert.Equal(scores.First, scores.Second, tolerance));
        });
    }

    [Fact]
    public async Task Versions_CountUp_AndAnEarlierOneCanAnswerAgain()
    {
        var table = await Cluster.Learning.ReadAsync(LearningCluster.File("iris.csv"), cancellationToken: Token);
        var row = new Dictionary<string, double>
        {
            ["sepal_length_(cm)"] = 5.1,
            ["sepal_width_(cm)"] = 3.5,
            ["petal_length_(cm)"] = 1.4,
            ["petal_width_(cm)"] = 0.2,
        };
        await Cluster.Models.PublishAsync(
            "flowers", await new DecisionTreeClassifier().FitAsync(table, "target", cancellationToken: Token), Token);
        Assert.Equal(("0", 1), Answer(await Cluster.Models.PredictAsync("flowers", row, Token)));

        var second = await Cluster.Models.PublishAsync(
            "flowers", await new LinearRegression().FitAsync(table, "target", cancellationToken: Token), Token);
        Assert.Equal(["DecisionTreeClassifier", "LinearRegression"], second.Versions.Select(version => version.Kind));
        Assert.Equal((null, 2), Answer(await Cluster.Models.PredictAsync("flowers", row, Token)));

        var asSeen = Cluster.Models.IfMatch(second.ETag);
        await asSeen.UseVersionAsync("flowers", 1, Token);
        await Assert.ThrowsAsync<StateChangedException>(() => asSeen.UseVersionAsync("flowers", 2, Token));
        await Assert.ThrowsAsync<StateChangedException>(() => asSeen.DeleteAsync("flowers", Token));
        await Assert.ThrowsAsync<StateChangedException>(
            () => Cluster.Models.IfMatch("none").PublishAsync("flowers", new byte[1], null, Token));
        Assert.Equal(("0", 1), Answer(await Cluster.Models.PredictAsync("flowers", row, Token)));
        Assert.Contains(
            "no version 3",
            (await Assert.ThrowsAsync<ModelNotFoundException>(() => Cluster.Models.UseVersionAsync("flowers", 3, Token))).Message);

        await Cluster.Models.DeleteAsync("flowers", Token);
        Assert.Contains(
            "no model 'flowers'",
            (await Assert.ThrowsAsync<ModelNotFoundException>(() => Cluster.Models.PredictAsync("flowers", row, Token))).Message);

        static (string?, int) Answer(ModelPrediction prediction) => (prediction.Label, prediction.Version);
    }

    [Fact]
    public async Task Predict_WhatDoesNotFit_SaysWhatHelps()
    {
        var table = (await Cluster.Learning.ReadAsync(LearningCluster.File("penguins.csv"), cancellationToken: Token))
            .Drop("sex", "year", "bill_depth_mm", "flipper_length_mm", "body_mass_g");
        var model = await new Pipeline(new OneHotEncoder(), new DecisionTreeClassifier())
            .FitAsync(table.DropMissing("bill_length_mm"), "species", cancellationToken: Token);
        await Cluster.Models.PublishAsync("strict", model, Token);

        Assert.Contains("no column 'bill'. Its columns are bill_length_mm, island", await FailureAsync(new { bill = 1 }));
        Assert.Contains("Row 1 has no value in column 'island'", await FailureAsync(new { bill_length_mm = 40 }));
        Assert.Contains("'Texel' did not occur in column 'island'", await FailureAsync(new { bill_length_mm = 40, island = "Texel" }));
        Assert.Contains("holds numbers, not \"long\"", await FailureAsync(new { bill_length_mm = "long", island = "Dream" }));
        Assert.Contains(
            "cannot be the name of a model",
            (await Assert.ThrowsAsync<ArgumentException>(() => Cluster.Models.PublishAsync("a b", model, Token))).Message);

        var text = _folder.File("text.onnx");
        await File.WriteAllTextAsync(text, "no model", Token);
        Assert.Contains(
            "not an ONNX file",
            (await Assert.ThrowsAsync<LearningFailedException>(() => Cluster.Models.PublishAsync("strict", text, cancellationToken: Token)))
                .Message);

        async Task<string> FailureAsync(object row) =>
            (await Assert.ThrowsAsync<LearningFailedException>(() => Cluster.Models.PredictAsync("strict", row, Token))).Message;
    }

    [Theory]
    [InlineData("logreg_iris")]
    [InlineData("tree_wine")]
    [InlineData("torch_mlp_iris")]
    public async Task ModelOfAnotherProgram_AnswersAsThere(string name)
    {
        using var golden = JsonDocument.Parse(await File.ReadAllTextAsync(LearningCluster.File($"onnx/{name}.json"), Token));
        var rows = golden.RootElement.GetProperty("rows").EnumerateArray().Select(row => (object)row).ToList();

        await Cluster.Models.PublishAsync(
            "foreign", LearningCluster.File($"onnx/{name}.onnx"), new OnnxOptions { Classes = ["a", "b", "c"] }, Token);
        var predictions = await Cluster.Models.PredictManyAsync("foreign", rows, Token);

        Assert.Equal(
            golden.RootElement.GetProperty("labels").EnumerateArray().Select(label => "abc"[label.GetInt32()].ToString()),
            predictions.Select(prediction => prediction.Label));
        var scores = golden.RootElement.GetProperty("scores").EnumerateArray()
            .SelectMany(row => row.EnumerateArray().Select(score => score.GetDouble()));
        Assert.All(
            scores.Zip(predictions.SelectMany(prediction => prediction.Scores)), pair => Assert.Equal(pair.First, pair.Second, 1e-5));
    }

    [Fact]
    public void ModelOfAnotherProgram_OnASiloWithoutOnnxRuntime_SaysWhatToAdd()
    {
        var file = File.ReadAllBytes(LearningCluster.File("onnx/tree_wine.onnx"));
        Assert.Contains(
            "AddOnnxModels",
            Assert.Throws<LearningFailedException>(() => ServedModel.Open(file, new(), null, new([]), MediaDecoders.None)).Message);
    }

    [LongFact]
    public async Task PublishedModel_OutlivesItsCluster()
    {
        await RunAsync(async cluster =>
        {
            var table = await cluster.Learning.ReadAsync(LearningCluster.File("iris.csv"), cancellationToken: Token);
            await cluster.Models.PublishAsync(
                "iris", await new DecisionTreeClassifier().FitAsync(table, "target", cancellationToken: Token), Token);
        });
        await RunAsync(async cluster =>
        {
            var description = await cluster.Models.DescribeAsync("iris", Token);
            Assert.Equal(
                "2",
                (await cluster.Models.PredictAsync("iris", description.Inputs.ToDictionary(input => input.Name, _ => 6.0), Token)).Label);
        });

        async Task RunAsync(Func<ClusterClient, Task> use)
        {
            var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
            builder.UseOrleans(silo => silo.AddCluster().UseSqlite(_folder.File("data")));

            // Silos of other tests may find the default ports free at the same moment.
            var ports = FreePorts.Take(2);
            builder.Services.Configure<EndpointOptions>(endpoints => (endpoints.SiloPort, endpoints.GatewayPort) = (ports[0], ports[1]));
            using var host = builder.Build();
            await host.StartAsync(Token);
            await use(host.Services.GetRequiredService<ClusterClient>());
            await host.StopAsync(Token);
        }
    }

    private static List<object> Penguins(string target)
    {
        var lines = File.ReadAllLines(LearningCluster.File("penguins.csv")).Select(line => line.Split(',')).ToList();
        var names = lines[0];
        return [.. lines.Skip(1).Where(fields => fields[Array.IndexOf(names, target)] != "NA")
            .Select(fields => names.Zip(fields).Where(field => field.First != target).ToDictionary(
                field => field.First,
                object? (field) => field.Second == "NA" ? null
                    : double.TryParse(field.Second, CultureInfo.InvariantCulture, out var number) ? number
                    : field.Second))];
    }
}
