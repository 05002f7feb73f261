using System.Security.Cryptography;
using Cluster.Learning;
using Cluster.Learning.Running;
using Orleans.Hosting;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class BoostingTests(SharedLearningCluster shared) : IDisposable
{
    private static readonly HistGradientBoostingClassifier Classifier = new() { MaxIter = 10, RandomState = 1 };

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Client => shared.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task UnknownCategory_IsPredictedAsMissing_WithAWarning()
    {
        var table = await ReadAsync("color,y", 90, i => (i % 3) switch { 0 => "red,a", 1 => "blue,b", _ => ",c" });
        var model = await Classifier.FitAsync(table, "y", null, Token);
        await Client.Models.PublishAsync("boosted", model, Token);

        var answers = await Client.Models.PredictManyAsync(
            "boosted", [new { color = "red" }, new { color = "blue" }, new { }, new { color = "pink" }], Token);

        Assert.Equal(["color"], model.Report.Features);
        Assert.Equal(["a", "b", "c", "c"], answers.Select(answer => answer.Label));
        Assert.Contains("as a missing value", Assert.Single(answers.SelectMany(answer => answer.Warnings)), StringComparison.Ordinal);
        Assert.Equal(["c", "a"], await model.PredictAsync(await ReadAsync("color", 2, i => i == 0 ? "pink" : "red"), Token));
    }

    [Fact]
    public async Task ClassAndValuesThatOnlyTestRowsHave_AreNotLearned()
    {
        var table = await ReadAsync("x,late,kind,y", 100, i => i < 90 ? $"{i},,,{(i < 45 ? "b" : "c")}" : $"{i},1,new,a");
        var (train, test) = table.TrainTestSplit(10, shuffle: false);

        var model = await Classifier.FitAsync(train, "y", null, Token);

        Assert.Equal([1, 0, 0], model.Report.FeatureImportances);
        Assert.Equal(["c"], (await model.PredictAsync(test, Token)).Distinct());
        Assert.All(await model.PredictProbabilitiesAsync(test, Token), row => Assert.True(row is [0, < 0.2, > 0.8]));
    }

    [Fact]
    public async Task TooFewRowsForASplit_GiveAWarning()
    {
        var model = await Classifier.FitAsync(await ReadAsync("x,y", 39, i => $"{i},{i / 20}"), "y", null, Token);

        Assert.Contains("Lower MinSamplesLeaf", Assert.Single(model.Report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task BadSettingsAndTables_AreRefused_WithTheCause()
    {
        var table = await ReadAsync("x,kind,y,lone,huge,gap,same", 100, i =>
            $"{i},k{i % 5},{i / 50},{i / 99},{(i == 7 ? "1e50" : "1.5")},{(i == 3 ? "" : i % 2)},s");
        var regressor = new HistGradientBoostingRegressor();
        (Estimator Estimator, string Target, string Error)[] cases =
        [
            (Classifier with { MaxBins = 256 }, "y", "MaxBins is 256; it must be from 2 to 255"),
            (Classifier with { LearningRate = double.NaN }, "y", "LearningRate is NaN"),
            (Classifier with { EarlyStopping = true }, "lone", "Class '1' has one training row"),
            (Classifier with { SampleWeight = "huge" }, "y", "Cap the weights"),
            (Classifier with { LearningRate = 1e300 }, "y", "Lower LearningRate"),
            (Classifier, "same", "at least two classes"),
            (regressor, "huge", "scale the target"),
            (regressor, "gap", "'gap' has no value in"),
            (new Pipeline(new PCA(), Classifier), "y", "OneHotEncoder"),
        ];

        foreach (var (estimator, target, error) in cases)
            await AssertRefusedAsync(estimator, table, target, error);
    }

    [LongFact]
    public async Task RowsOrHistogramsAboveTheMemoryLimit_AreRefused()
    {
        await using var one = await LearningCluster.StartAsync(1, silo => silo.AddClusterLearning(limits => limits.MemoryBytes = 16 << 20));
        var table = await ReadAsync("x,y", 8000, i => $"{i},{i % 500}", one);

        await AssertRefusedAsync(Classifier, table, "y", "MB for rows on a silo, and the limit is 16 MB");
        await AssertRefusedAsync(new HistGradientBoostingRegressor { MaxLeafNodes = null, MinSamplesLeaf = 1 }, table, "y", "histograms");
    }

    [Theory]
    [InlineData(200, 1)]
    [InlineData(970, 4)]
    public void NarrowTable_IsSpreadOverTheSilos_IfOneCannotHoldIt(long megabytes, int shards) =>
        Assert.Equal(shards, BoostingTraining.CountShards(200_000, 5, megabytes << 20, 4, 2, new() { MemoryBytes = 256 << 20 }));

    [LongestFact]
    public async Task Model_OnOneTwoAndThreeSilos_HasTheSameBits()
    {
        await using var one = await LearningCluster.StartAsync(1, silo => silo.AddClusterLearning(options => options.BlockBytes = 1 << 20));
        await using var three = await LearningCluster.StartAsync(3);

        var hash = await HashAsync(one, 4);

        Assert.Equal((hash, hash), (await HashAsync(shared.Cluster, 4), await HashAsync(three, 4)));
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Model_WhenASiloDies_HasTheSameBits_AndKeepsItsTrees(bool isDriver)
    {
        await using var cluster = await LearningCluster.StartAsync(3, losesASilo: true);
        var rounds = new List<int>();

        var hash = await HashAsync(cluster, 60, new SynchronousProgress(now =>
        {
            if (rounds.Count == 0 && now.Round >= 15 && cluster.Driver is { } driver)
                _ = cluster.Silos.KillSiloAsync(isDriver ? driver : cluster.Silos.Silos.First(silo => silo != driver), Token);
            if (rounds.Count > 0 || now.Round >= 15)
                rounds.Add(now.Round);
        }));

        Assert.True(rounds.Count > 1);
        Assert.InRange(rounds.Min(), 12, 59);
        Assert.Equal(await HashAsync(shared.Cluster, 60), hash);
    }

    private static async Task AssertRefusedAsync(Estimator estimator, LearningTable table, string target, string error) => Assert.Contains(
        error,
        (await Assert.ThrowsAsync<LearningFailedException>(() => estimator.FitAsync(table, target, null, Token))).Message,
        StringComparison.Ordinal);

    // The table is large enough for three shards, and for early stopping.
    private async Task<string> HashAsync(LearningCluster cluster, int iterations, SynchronousProgress? progress = null)
    {
        var table = await ReadAsync("a,b,c,kind,w,y", 36_000, Row, cluster);
        var model = await (Classifier with { MaxIter = iterations, NIterNoChange = iterations, SampleWeight = "w" })
            .FitAsync(table.TrainTestSplit(0.1, 1).Train, "y", progress, Token);
        return Convert.ToHexString(SHA256.HashData(model.Bytes));

        static string Row(int i) =>
            $"{i % 997},{(i % 7 == 0 ? null : i % 61)},{i},k{i % 13},{i % 5},{(i % 997 + i % 61 * (i % 13)) / 99 % 3}";
    }

    private async Task<LearningTable> ReadAsync(string header, int rows, Func<int, string> row, LearningCluster? cluster = null)
    {
        var file = Path.Combine(_folder.Path, $"{Guid.NewGuid():N}.csv");
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, rows).Select(row).Prepend(header), Token);
        return await (cluster?.Client ?? Client).Learning.ReadAsync(file, cancellationToken: Token);
    }
}
