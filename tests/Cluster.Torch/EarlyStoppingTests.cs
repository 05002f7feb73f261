using System.Text.Json;
using Cluster.Learning;
using Cluster.Tests.Learning;

namespace Cluster.Torch;

[Collection(nameof(Networks))]
public sealed class EarlyStoppingTests
{
    // Replays our validation scores through scikit-learn's early stopping.
    private const string Replay = """
        import json, sys, numpy
        from sklearn.neural_network import MLPRegressor
        scores = iter(json.loads(sys.argv[1]) + [-9] * 9)
        class Replayed(MLPRegressor):
            def _score(self, *rows, **more): return next(scores)
        print(Replayed(early_stopping=True, n_iter_no_change=3, tol=0.01).fit(numpy.eye(30), numpy.arange(30)).n_iter_)
        """;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData("digits")]
    [InlineData("diabetes")]
    public async Task Training_StopsWhereScikitLearnWould_WithTheWeightsOfTheBestEpoch(string name)
    {
        await using var cluster = await Networks.StartAsync(2);
        var (table, _) = (await cluster.Client.Learning.ReadAsync(LearningCluster.File(name + ".csv"), null, Token)).TrainTestSplit(0.2, 7);
        NeuralNet plain = name == "digits"
            ? new NeuralNetClassifier("perceptron") { LearningRate = 0.02, RandomState = 1 }
            : new NeuralNetRegressor("perceptron") { LearningRate = 0.5, RandomState = 1 };
        var (train, aside) = name == "digits" ? table.StratifiedSplit("target", 0.1, 1) : table.TrainTestSplit(0.1, 1);

        var stopping = plain with { MaxEpochs = 200, EarlyStopping = true, NIterNoChange = 3, Tol = 0.01 };
        var model = await stopping.FitAsync(table, "target", null, Token);

        var scores = model.Report.ValidationScores.ToList();
        var bestEpoch = scores.IndexOf(scores.Max()) + 1;
        var expected = await (plain with { MaxEpochs = bestEpoch }).FitAsync(train, "target", null, Token);
        Assert.InRange(bestEpoch, 2, scores.Count - 1);
        Assert.Equal(expected.Report.LossCurve, model.Report.LossCurve.Take(bestEpoch));
        var (wanted, got) = (await expected.ScoreAsync(aside, Token), await model.ScoreAsync(aside, Token));
        Assert.Equal((scores.Max(), wanted.LogLoss, wanted.MeanSquaredError), (got.Score, got.LogLoss, got.MeanSquaredError));
        Assert.Equal((await Python.RunAsync(Replay, JsonSerializer.Serialize(scores))).GetInt32(), model.Report.LossCurve.Count);
    }

    [Fact]
    public async Task Rows_ThatCannotValidate_AreRefused()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await Networks.StartAsync(1);
        var rows = Enumerable.Range(0, 100).Select(row => $"{row % 2},{Math.Min(row, 1)},{Math.Min(row / 2, 1)}\n");
        var table = await cluster.Client.Learning.ReadAsync(folder.Write("t.csv", "even,one,two\n" + string.Concat(rows)), null, Token);
        var network = new NeuralNetClassifier("perceptron") { EarlyStopping = true, RandomState = 1 };

        Assert.Contains("between 0 and 1", await FailureAsync(network with { ValidationFraction = 10 }, "even"));
        Assert.Contains("sets 1 of 100 rows aside", await FailureAsync(network with { ValidationFraction = 0.01 }, "even"));
        Assert.Contains("A class has a single row", await FailureAsync(network, "one"));
        Assert.Contains("have the same target", await FailureAsync(network, "two"));

        async Task<string> FailureAsync(NeuralNet options, string target) =>
            (await Assert.ThrowsAsync<LearningFailedException>(() => options.FitAsync(table, target, null, Token))).Message;
    }
}
