using Cluster.Learning;
using Cluster.Tests.Learning;

namespace Cluster.Torch;

[Collection(nameof(Networks))]
public sealed class NetworkTrapTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task BatchNorm_OnAFileSortedByClass_LearnsAsOnAMixedOne()
    {
        await using var cluster = await Networks.StartAsync(1);
        var lines = await File.ReadAllLinesAsync(LearningCluster.File("digits.csv"), Token);
        var file = _folder.Write("sorted.csv", string.Join('\n', lines.Skip(1).OrderBy(line => line[^1]).Prepend(lines[0])));
        var (train, test) = (await cluster.Client.Learning.ReadAsync(file, null, Token)).TrainTestSplit(0.2, 42);
        var network = new NeuralNetClassifier("normalized") { MaxEpochs = 6, LearningRate = 0.01, RandomState = 1 };

        var model = await new Pipeline(new StandardScaler(), network).FitAsync(train, "target", null, Token);

        Assert.InRange((await model.ScoreAsync(test, Token)).Score, 0.92, 1);
    }

    [LongFact]
    public async Task SortedTable_TooLargeToSpread_IsReported()
    {
        await using var cluster = await Networks.StartAsync(1);
        var rows = Enumerable.Range(0, 17_000).Select(i => $"c{i % 1000},{i / 8500}").Prepend("kind,y");
        var table = await cluster.Client.Learning.ReadAsync(_folder.Write("wide.csv", string.Join('\n', rows)), null, Token);
        var pipeline = new Pipeline(new OneHotEncoder(), new NeuralNetClassifier("perceptron") { MaxEpochs = 1, BatchSize = 4000 });

        var model = await pipeline.FitAsync(table, "y", null, Token);

        Assert.Contains(model.Report.Warnings, warning => warning.Contains("The table is sorted by its target"));
    }

    [Fact]
    public async Task Classifier_ThatGivesNoLogits_IsReported()
    {
        await using var cluster = await Networks.StartAsync(1);
        var table = await cluster.Client.Learning.ReadAsync(LearningCluster.File("iris.csv"), null, Token);
        var reported = new List<string>();

        foreach (var name in new[] { "softmax", "sigmoid", "logarithms", "perceptron", "residual" })
        {
            var model = await new NeuralNetClassifier(name) { MaxEpochs = 1, RandomState = 1 }.FitAsync(table, "target", null, Token);
            reported.AddRange(model.Report.Warnings.Where(warning => warning.Contains("must give logits")).Select(_ => name));
        }

        Assert.Equal(["softmax", "sigmoid"], reported);
    }
}
