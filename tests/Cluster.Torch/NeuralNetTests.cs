using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Torch;
using Cluster.Learning.Training;
using Cluster.Tests.Learning;
using TorchSharp.PyBridge;
using static TorchSharp.torch;

namespace Cluster.Torch;

/// <summary>This project's tests run sequentially, because some use Torch's global random generator.</summary>
[Collection(nameof(Networks))]
public sealed class NeuralNetTests : IDisposable
{
    private static readonly NeuralNetClassifier Images = new("images") { MaxEpochs = 5, LearningRate = 0.01, RandomState = 1 };
    private static readonly string OfPyTorch = LearningCluster.File("onnx/torch_mlp_iris.pt");

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(NeuralNetOptimizer.Adam, 0)]
    [InlineData(NeuralNetOptimizer.Sgd, 0.9)]
    public async Task Weights_AreThoseOfTorchsOwnLoop(NeuralNetOptimizer kind, double momentum)
    {
        await using var cluster = await Networks.StartAsync(2);
        using var expected = Networks.Perceptron(4, 3);
        foreach (var parameter in expected.load_py(OfPyTorch).parameters())
            parameter.requires_grad = true;
        var options = new NeuralNetClassifier("perceptron")
        {
            Optimizer = kind,
            Momentum = momentum,
            WeightDecay = 0.1,
            BatchSize = 150,
            StateDict = await File.ReadAllBytesAsync(OfPyTorch, Token),
        };

        var model = await options.FitAsync(await ReadAsync(cluster, "iris"), "target", null, Token);
        await model.SaveStateDictAsync(_folder.File("trained.pt"), Token);

        var table = tensor(Rows("iris").SelectMany(row => row.Values).ToArray(), [150, 5]).to_type(float32);
        optim.Optimizer optimizer = kind == NeuralNetOptimizer.Adam
            ? optim.Adam(expected.parameters(), weight_decay: 0.1)
            : optim.SGD(expected.parameters(), 0.001, momentum, weight_decay: 0.1);
        for (var epoch = 0; epoch < options.MaxEpochs; epoch++)
        {
            optimizer.zero_grad();
            var loss = nn.functional.cross_entropy(expected.call(table.narrow(1, 0, 4)), table.select(1, 4).to_type(int64));
            Assert.Equal(loss.item<float>(), model.Report.LossCurve[epoch], 1e-5);
            loss.backward();
            optimizer.step();
        }

        using var trained = Networks.Perceptron(4, 3).load_py(_folder.File("trained.pt"));
        Assert.All(
            expected.parameters().Zip(trained.parameters()),
            pair => Assert.InRange((pair.First - pair.Second).abs().max().item<float>(), 0, 1e-5));
    }

    [Fact]
    public async Task StateDict_OfPyTorch_GivesItsAnswers()
    {
        await using var cluster = await Networks.StartAsync(1);
        var options = new NeuralNetClassifier("perceptron") { MaxEpochs = 0, StateDict = await File.ReadAllBytesAsync(OfPyTorch, Token) };
        var model = await options.FitAsync(await ReadAsync(cluster, "iris"), "target", null, Token);
        using var golden = JsonDocument.Parse(await File.ReadAllTextAsync(Path.ChangeExtension(OfPyTorch, "json"), Token));

        var answers = await ServeAsync(
            cluster,
            model,
            [
                .. golden.RootElement.GetProperty("rows").Deserialize<double[][]>()!
                    .Select(row => model.Report.Features.Zip(row).ToDictionary()),
            ]);

        Assert.Equal(
            golden.RootElement.GetProperty("scores").Deserialize<double[][]>()!.SelectMany(row => row),
            answers.SelectMany(answer => answer.Scores),
            IsNear);
    }

    [LongestTheory]
    [InlineData("images")]
    [InlineData("residual")]
    public async Task Model_OfAnyNumberOfSilos_HasTheSameBits(string network)
    {
        var hashes = new List<string>();
        foreach (var silos in new short[] { 1, 2, 3 })
        {
            await using var cluster = await Networks.StartAsync(silos);
            var (train, test) = (await ReadAsync(cluster, "digits")).TrainTestSplit(0.2, 42);
            var model = await new Pipeline(new StandardScaler(), Images with { Network = network }).FitAsync(train, "target", null, Token);

            Assert.InRange((await model.ScoreAsync(test, Token)).Score, 0.9, 1);
            hashes.Add(await HashAsync(model));
        }

        Assert.Single(hashes.Distinct());
    }

    [LongestTheory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Training_WhenASiloDies_GoesOnFromItsStep_ToTheSameBits(bool isDriver, bool isGraceful)
    {
        await using var cluster = await Networks.StartAsync(3, losesASilo: true);
        var table = await ReadAsync(cluster, "digits");
        var options = Images with { MaxEpochs = 20, EarlyStopping = !isGraceful };
        var expected = await HashAsync(await options.FitAsync(table, "target", null, Token));
        var (rounds, killing) = (new List<int>(), Task.CompletedTask);

        var model = await options.FitAsync(table, "target", new SynchronousProgress(now =>
        {
            if (rounds.Count == 0 && now.Round < 20)
                return;
            if (rounds.Count == 0)
            {
                var victim = cluster.Silos.Silos.First(silo => silo == cluster.Driver == isDriver);
                killing = isGraceful ? cluster.Silos.StopSiloAsync(victim, Token) : cluster.Silos.KillSiloAsync(victim, Token);
            }
            rounds.Add(now.Round);
        }), Token);
        await killing;

        Assert.Equal(expected, await HashAsync(model));
        Assert.NotEmpty(rounds.Skip(1));
        Assert.All(rounds, round => Assert.InRange(round, rounds[0] - 1, int.MaxValue));
    }

    [Theory]
    [InlineData("digits")]
    [InlineData("diabetes")]
    public async Task OnnxFile_OnSilosWithoutTorch_GivesTheSameAnswers(string name)
    {
        await using var cluster = await Networks.StartAsync(1);
        await using var plain = await LearningCluster.StartAsync(1);
        Estimator network = name == "digits"
            ? Images
            : new NeuralNetRegressor("perceptron") { LearningRate = 0.1, MaxEpochs = 30, RandomState = 1 };
        var table = await ReadAsync(cluster, name);
        var model = await new Pipeline(new StandardScaler(), network).FitAsync(table, "target", null, Token);
        var rows = Rows(name).Take(300).Select(row => row.SkipLast(1).ToDictionary()).ToList();

        var (byTorch, byOnnx) = (await ServeAsync(cluster, model, rows), await ServeAsync(plain, model, rows));

        Assert.InRange((await model.ScoreAsync(table, Token)).Score, 0.45, 1);
        Assert.Equal(byTorch.Select(answer => answer.Label), byOnnx.Select(answer => answer.Label));
        Assert.Equal(
            byTorch.SelectMany(answer => answer.Scores.Append(answer.Number ?? 0)),
            byOnnx.SelectMany(answer => answer.Scores.Append(answer.Number ?? 0)),
            IsNear);
    }

    [Fact]
    public async Task Model_OfAModuleWithoutOnnx_IsServedOnlyBySilosWithThatModule()
    {
        await using var cluster = await Networks.StartAsync(1);
        await using var plain = await LearningCluster.StartAsync(1);
        await using var changed = await LearningCluster.StartAsync(1, silo => silo.AddTorchNetwork("residual", Networks.Perceptron));
        var model = await (Images with { Network = "residual", MaxEpochs = 30 })
            .FitAsync(await ReadAsync(cluster, "iris"), "target", null, Token);
        var rows = Rows("iris").Take(1).ToList();

        Assert.Equal("Residual", model.Report.LayerWithoutOnnx);
        Assert.Equal("0", Assert.Single(await ServeAsync(cluster, model, rows)).Label);
        Assert.Contains("AddTorchNetwork", await FailureAsync(ServeAsync(plain, model, rows)));
        Assert.Contains("Give a changed network a new name", await FailureAsync(ServeAsync(changed, model, rows)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ForwardPass_SpoiledDuringAGarbageCollection_IsRepeated(bool fails)
    {
        Assert.SkipWhen(TorchRuntime.Problem is not null, TorchRuntime.Problem ?? "");
        var spoils = false;
        using var network = new TorchNetwork(new NetworkShape("spoiled", 1, 0), (_, _) => new Function(input =>
        {
            if (!spoils)
                return input * 2;
            spoils = false;
            GC.Collect(0);
            return fails ? input.reshape(7) : input * 3;
        }));
        var state = network.Create(1, default);
        network.Predict(state, [1]);
        spoils = true;

        Assert.Equal([10f], network.Predict(state, [5]));
    }

    [Fact]
    public async Task Fit_WhatDoesNotFit_SaysWhatHelps()
    {
        await using var cluster = await Networks.StartAsync(1);
        var (table, options) = (await ReadAsync(cluster, "iris"), new NeuralNetRegressor("perceptron") { RandomState = 1 });

        Assert.Contains("no network 'nope', only perceptron, images", await FitAsync(options with { Network = "nope" }));
        Assert.Contains("Network 'images' failed on rows of 4 features", await FitAsync(Images));
        Assert.Contains("Let it give 3 outputs", await FitAsync(Images with { Network = "seven" }));
        Assert.Contains("BatchSize is 0", await FitAsync(options with { BatchSize = 0 }));
        Assert.Contains("Lower LearningRate", await FitAsync(options with { Optimizer = NeuralNetOptimizer.Sgd, LearningRate = 1e6 }));
        Assert.Contains("StateDict does not fit", await FitAsync(options with { StateDict = "text"u8.ToArray() }));
        Assert.Contains("2.weight [1 x 16]", await FitAsync(options with { StateDict = await File.ReadAllBytesAsync(OfPyTorch, Token) }));
        Assert.Contains("has no value in line 5", await FailureAsync(
            options.FitAsync((await ReadAsync(cluster, "penguins")).Drop("species", "island", "sex"), "year", null, Token)));

        // Torch would broadcast the single output to all three.
        await (await options.FitAsync(table, "target", null, Token)).SaveStateDictAsync(_folder.File("one.pt"), Token);
        Assert.Contains("StateDict does not fit", await FitAsync(
            Images with { Network = "perceptron", StateDict = await File.ReadAllBytesAsync(_folder.File("one.pt"), Token) }));

        Task<string> FitAsync(Estimator estimator) => FailureAsync(estimator.FitAsync(table, "target", null, Token));
    }

    [Fact]
    public async Task BatchNorm_WithFewRowsInAStep_LearnsOrSaysWhatHelps()
    {
        await using var cluster = await Networks.StartAsync(1);
        var (table, _) = (await ReadAsync(cluster, "iris")).TrainTestSplit(0.2, 42);
        var options = new NeuralNetClassifier("normalized") { BatchSize = 8, LearningRate = 0.01, RandomState = 1 };

        var model = await new Pipeline(new StandardScaler(), options).FitAsync(table, "target", null, Token);

        Assert.InRange((await model.ScoreAsync(table, Token)).Score, 0.9, 1);
        Assert.Contains("cannot train on a step of one row", await FitAsync(options with { BatchSize = 1 }));
        Assert.Contains("running_var, is not finite", await FitAsync(options with { Network = "pixel" }));

        Task<string> FitAsync(Estimator estimator) => FailureAsync(estimator.FitAsync(table, "target", null, Token));
    }

    [Fact]
    public async Task NaN_InWeightsOrOutputs_IsAnError()
    {
        await using var cluster = await Networks.StartAsync(1);
        var (table, options) = (await ReadAsync(cluster, "iris"), new NeuralNetClassifier("perceptron") { MaxEpochs = 0, RandomState = 1 });
        using var broken = Networks.Perceptron(4, 3);
        nn.init.constant_(broken.parameters().First(), float.NaN);
        broken.save_py(_folder.File("nan.pt"));
        var start = options with { StateDict = await File.ReadAllBytesAsync(_folder.File("nan.pt"), Token) };
        var model = await options.FitAsync(table, "target", null, Token);

        Assert.Contains("starts with weights or buffers that are NaN", await FailureAsync(start.FitAsync(table, "target", null, Token)));
        var huge = model.Report.Features.ToDictionary(name => name, _ => 1e300);
        Assert.Contains("gives NaN or infinity", await FailureAsync(ServeAsync(cluster, model, [huge])));
    }

    [Fact]
    public async Task Networks_TwoClassesManyClassesAndNumbers_AnswerTheSameInPythonsOnnxRuntime()
    {
        Python.SkipIfMissing();
        await using var cluster = await Networks.StartAsync(1);
        var check = new OnnxCheck(cluster.Client, _folder.Path);
        var (classifier, regressor) = (Images with { Network = "normalized" }, new NeuralNetRegressor("perceptron") { RandomState = 1 });
        (string, Estimator)[] networks = [("breast_cancer", classifier), ("digits", Images), ("diabetes", regressor)];

        foreach (var (name, network) in networks)
        {
            var model = await new Pipeline(new StandardScaler(), network).FitAsync(await ReadAsync(cluster, name), "target", null, Token);
            await check.AddAsync(name, model, OnnxCheck.Rows(LearningCluster.File(name + ".csv"))[..100]);
        }

        await check.AssertSameAnswersAsync();
    }

    [Fact]
    public async Task OnnxFile_OnSilosWithoutTorch_ReadsCategoriesAndDates()
    {
        await using var cluster = await Networks.StartAsync(1);
        await using var plain = await LearningCluster.StartAsync(1);
        await File.WriteAllTextAsync(_folder.File("fees.csv"), "day,member,fee\n1970-01-02,True,1\n1970-01-03,False,9\n", Token);
        var table = await cluster.Client.Learning.ReadAsync(_folder.File("fees.csv"), null, Token);
        var pipeline = new Pipeline(new OneHotEncoder { IgnoreUnknown = true }, new NeuralNetRegressor("perceptron") { RandomState = 1 });
        var model = await pipeline.FitAsync(table, "fee", null, Token);

        await plain.Client.Models.PublishAsync("fees", model, Token);
        object[] rows = [new { day = new DateTime(1970, 1, 2), member = true }, new { day = "1970-01-02", member = "?!" }];
        var answers = await plain.Client.Models.PredictManyAsync("fees", rows, Token);

        Assert.Equal((await model.PredictValuesAsync(table, Token))[0], answers[0].Number!.Value, 1e-5);
        Assert.Equal([0, 1], answers.Select(answer => answer.Warnings.Count));
        foreach (var options in new TableOptions[] { new(), new() { Categories = ["day"] } })
        {
            var input = await plain.Client.Learning.ReadAsync(_folder.File("fees.csv"), options, Token);
            await plain.Client.Models.PredictToFileAsync("fees", input, _folder.File("out.csv"), null, null, Token);
            var written = File.ReadLines(_folder.File("out.csv")).ElementAt(1).Split(',')[^1];
            Assert.Equal(answers[0].Number!.Value, double.Parse(written, CultureInfo.InvariantCulture), 1e-5);
        }
    }

    [Fact]
    public async Task StateDict_WithTransposedTensorsAndViews_ReturnsToPyTorchUnchanged()
    {
        await Python.SkipWithoutAsync("torch");
        await using var cluster = await Networks.StartAsync(1);
        var (given, saved) = (_folder.File("given.pt"), _folder.File("saved.pt"));
        await Python.RunAsync(
            """
            import sys, torch
            flat = torch.rand(200)
            views = {'0.bias': flat[1:33:2], '2.weight': flat[100:148].view(3, 16), '2.bias': torch.rand(1).expand(3)}
            torch.save({'0.weight': torch.rand(4, 16, dtype=torch.float64).t(), **views}, sys.argv[1])
            """,
            given);
        var options = new NeuralNetClassifier("perceptron") { MaxEpochs = 0, StateDict = await File.ReadAllBytesAsync(given, Token) };

        await (await options.FitAsync(await ReadAsync(cluster, "iris"), "target", null, Token)).SaveStateDictAsync(saved, Token);

        await Python.RunAsync(
            """
            import sys, torch
            given, saved = torch.load(sys.argv[1]), torch.load(sys.argv[2])
            torch.testing.assert_close(dict(saved), {name: tensor.float() for name, tensor in given.items()}, rtol=0, atol=0)
            """,
            given,
            saved);
    }

    private static bool IsNear(double one, double other) => Math.Abs(one - other) <= 1e-5 * Math.Max(1, Math.Abs(one));

    private static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;

    private static Task<LearningTable> ReadAsync(LearningCluster cluster, string name) =>
        cluster.Client.Learning.ReadAsync(LearningCluster.File(name + ".csv"), null, Token);

    private static IEnumerable<Dictionary<string, double>> Rows(string name)
    {
        var lines = File.ReadAllLines(LearningCluster.File(name + ".csv"));
        return lines.Skip(1).Select(line =>
            lines[0].Split(',').Zip(line.Split(',').Select(field => double.Parse(field, CultureInfo.InvariantCulture))).ToDictionary());
    }

    private static async Task<IReadOnlyList<ModelPrediction>> ServeAsync(
        LearningCluster cluster, TrainedModel model, List<Dictionary<string, double>> rows)
    {
        await cluster.Client.Models.PublishAsync("network", model, Token);
        return await cluster.Client.Models.PredictManyAsync("network", rows, Token);
    }

    private async Task<string> HashAsync(TrainedModel model)
    {
        await model.SaveOnnxAsync(_folder.File("model.onnx"), Token);
        return Convert.ToHexString(SHA256.HashData(await File.ReadAllBytesAsync(_folder.File("model.onnx"), Token)));
    }

    private sealed class Function(Func<Tensor, Tensor> compute) : nn.Module<Tensor, Tensor>(nameof(Function))
    {
        public override Tensor forward(Tensor input) => compute(input);
    }
}
