using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class UnsupervisedTests(SharedLearningCluster shared) : IDisposable
{
    private static readonly PipelineStep[] Steps =
        [new StandardScaler(), new PCA { NComponents = 0.9, Whiten = true }, new KMeans { NClusters = 5, RandomState = 3 }];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Client => shared.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Pipelines_OnAShuffledSplit_MatchScikitLearn()
    {
        var golden = JsonElement.Parse(await File.ReadAllTextAsync(LearningCluster.File("clusters.json"), Token)).GetProperty("pipeline");
        var (train, test) = (await ReadAsync(LearningCluster.File("breast_cancer.csv"))).TrainTestSplit(0.2, 42);

        var pca = await new Pipeline(Steps[..2]).FitAsync(train.Drop("target"), null, Token);
        var clusters = await new Pipeline(Steps).FitAsync(train.Drop("target"), null, Token);
        var ridge = await new Pipeline([.. Steps, new Ridge()]).FitAsync(train, "target", null, Token);

        AssertNear("components", (await pca.TransformAsync(test, Token))[0]);
        AssertNear("distances", (await clusters.TransformAsync(test, Token))[0]);
        AssertNear("labels", await clusters.PredictValuesAsync(test, Token));
        Assert.Equal(golden.GetProperty("score").GetDouble(), (await clusters.ScoreAsync(test, Token)).Score, 1e-8);
        Assert.Equal(golden.GetProperty("r2").GetDouble(), (await ridge.ScoreAsync(test, Token)).Score, 1e-9);
        Assert.Equal(("pca0", "kmeans4"), (ridge.Report.KMeans!.Features[0], ridge.Report.Features[^1]));

        void AssertNear(string name, IEnumerable<double> actual) =>
            Assert.Equal(golden.GetProperty(name).Deserialize<double[]>(), actual, (one, other) => Math.Abs(one - other) < 1e-9);
    }

    [Fact]
    public async Task Models_SavedLoadedAndPublished_AnswerRowsAndFiles()
    {
        var table = await ReadAsync(_folder.Write("points.csv", "id,x,y\na,0,5\nb,2,5\nc,10,5\nd,12,5\n"));
        var (file, output) = (Path.Combine(_folder.Path, "model.onnx"), Path.Combine(_folder.Path, "out.csv"));
        (Estimator, string, string)[] cases =
        [
            (new KMeans { NClusters = 2, Init = [[0, 0], [9, 0]] }, "1", "id,prediction a,0 b,0 c,1 d,1"),
            (new PCA(), "3, 2", "id,pca0,pca1 a,-6,0 b,-4,0 c,4,0 d,6,0"),
        ];

        foreach (var (estimator, answer, lines) in cases)
        {
            var model = await estimator.FitAsync(table.Drop("id"), null, Token);
            await model.SaveOnnxAsync(file, Token);
            var loaded = await Client.Learning.LoadOnnxAsync(file, Token);
            await Client.Models.PublishAsync("points", loaded, Token);
            await Client.Models.PredictToFileAsync("points", table, output, new() { Keep = ["id"] }, null, Token);

            Assert.Equal(JsonSerializer.Serialize(model.Report), JsonSerializer.Serialize(loaded.Report));
            Assert.Equal(answer, (await Client.Models.PredictAsync("points", new { x = 9, y = 7 }, Token)).ToString());
            Assert.Equal(lines, string.Join(' ', await File.ReadAllLinesAsync(output, Token)));
        }
    }

    [Fact]
    public async Task Misuse_IsRefusedWithItsCause()
    {
        var table = await ReadAsync(_folder.Write("whole.csv", "x,y,z\n1,2,3\n2,1,4\n8,9,5\n"));
        var holes = await ReadAsync(_folder.Write("holes.csv", "x,y,z\n1,2,3\n2,,4\n8,9,5\n"));
        var pca = await new PCA().FitAsync(table, null, Token);
        var clusters = await new KMeans { NClusters = 2, MaxIter = 1 }.FitAsync(table, null, Token);
        var ridge = await new Pipeline(new PCA { NComponents = 1 }, new Ridge()).FitAsync(table, "z", null, Token);

        Assert.Contains("Raise MaxIter", Assert.Single(clusters.Report.Warnings), StringComparison.Ordinal);
        await FailsAsync("'y' has no value", new PCA().FitAsync(holes, null, Token));
        await FailsAsync("'y' has no value", new KMeans().FitAsync(holes, null, Token));
        await FailsAsync("'y' has no value", clusters.PredictAsync(holes, Token));
        await FailsAsync("'y' has no value", ridge.PredictAsync(holes, Token));
        await FailsAsync("TransformAsync", pca.PredictAsync(table, Token));
        await FailsAsync("no score", pca.ScoreAsync(table, Token));
        await FailsAsync("no probabilities", clusters.PredictProbabilitiesAsync(table, Token));
        await FailsAsync("does not transform", ridge.TransformAsync(table, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => new KMeans().FitAsync(table, "z", null, Token));
        await Assert.ThrowsAsync<ArgumentException>(() => new Ridge().FitAsync(table, null, Token));
        Assert.Throws<ArgumentException>(() => new Pipeline(new PCA(), new StandardScaler(), new Ridge()));
        Assert.Throws<ArgumentException>(() => new ColumnTransformer { ["x"] = [new PCA()] });

        static async Task FailsAsync(string text, Task task) =>
            Assert.Contains(text, (await Assert.ThrowsAsync<LearningFailedException>(() => task)).Message, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Model_OnOneTwoAndThreeSilos_HasTheSameBits()
    {
        await using var one = await LearningCluster.StartAsync(1);
        await using var three = await LearningCluster.StartAsync(3);

        var expected = await FitDigitsAsync(shared.Cluster);

        Assert.Equal(expected, await FitDigitsAsync(one));
        Assert.Equal(expected, await FitDigitsAsync(three));
    }

    [LongestTheory]
    [InlineData(true, 5)]
    [InlineData(true, 100)]
    [InlineData(false, 5)]
    public async Task Model_WhenASiloDies_HasTheSameBits_AndDoesNotRestart(bool isDriver, int clusters)
    {
        await using var cluster = await LearningCluster.StartAsync(3, losesASilo: true);
        var (rounds, killing) = (new List<int>(), default(Task));
        var progress = new SynchronousProgress(now =>
        {
            if (killing is not null)
                rounds.Add(now.Round);
            else if (now.Round >= 60 && cluster.Driver is { } driver)
                killing = cluster.Silos.KillSiloAsync(isDriver ? driver : cluster.Silos.Silos.First(silo => silo != driver), Token);
        });

        var model = await FitDigitsAsync(cluster, clusters, 100 / clusters, progress);

        Assert.InRange(rounds.Min(), 2, int.MaxValue);
        Assert.Equal(await FitDigitsAsync(shared.Cluster, clusters, 100 / clusters), model);
        await killing!;
    }

    private static async Task<byte[]> FitDigitsAsync(
        LearningCluster cluster, int clusters = 5, int starts = 1, SynchronousProgress? progress = null)
    {
        var table = await cluster.Client.Learning.ReadAsync(LearningCluster.File("digits.csv"), null, Token);
        var pipeline = new Pipeline(Steps).WithSetting(nameof(KMeans.NInit), starts).WithSetting(nameof(KMeans.NClusters), clusters);
        return (await pipeline.FitAsync(table.TrainTestSplit(0.1, 1).Train, progress, Token)).Bytes;
    }

    private Task<LearningTable> ReadAsync(string path) => Client.Learning.ReadAsync(path, null, Token);
}
