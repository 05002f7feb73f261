using System.Globalization;
using Cluster.Learning;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Tests.Messaging;
using Microsoft.Extensions.DependencyInjection;
using RandomForestRegressor = Cluster.Learning.RandomForestRegressor;

namespace Cluster.Tests.Learning;

/// <summary>Models that are larger than a message.</summary>
[Collection(nameof(SmallMessageCluster))]
public sealed class LargeModelTests(SmallMessageCluster small) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterClient Cluster => small.Cluster.Client;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task Forest_LargerThanAMessage_IsTrainedUsedSavedAndPublished()
    {
        var table = await Cluster.Learning.ReadAsync(LearningCluster.File("diabetes.csv"), null, Token);
        var (train, test) = table.TrainTestSplit(0.2, 42);

        var model = await new RandomForestRegressor { RandomState = 42 }.FitAsync(train, "target", null, Token);
        await model.SaveOnnxAsync(_folder.File("forest.onnx"), Token);
        var loaded = await Cluster.Learning.LoadOnnxAsync(_folder.File("forest.onnx"), Token);
        await Cluster.Models.PublishAsync("large", loaded, Token);

        Assert.InRange(model.Bytes.Length, 5 * SmallMessageCluster.MessageBytes, int.MaxValue);
        Assert.Equal(model.Bytes, loaded.Bytes);
        Assert.Equal(LearningCluster.ScoreOf("diabetes", "RandomForestRegressor"), (await model.ScoreAsync(test, Token)).Score, 1e-9);
        var lines = await File.ReadAllLinesAsync(LearningCluster.File("diabetes.csv"), Token);
        var served = await Cluster.Models.PredictAsync("large", lines[0].Split(',').Zip(lines[1].Split(',')).ToDictionary(), Token);
        Assert.Equal((await loaded.PredictValuesAsync(table, Token))[0], served.Number);
    }

    [LongestFact]
    public async Task Forest_LargerThanTheLimit_IsRefusedAfterItsFirstTrees()
    {
        var table = await Cluster.Learning.ReadAsync(LearningCluster.File("diabetes.csv"), null, Token);
        var steps = new List<string>();
        var forest = new RandomForestRegressor { NEstimators = 10_000 };

        var error = await Assert.ThrowsAsync<LearningFailedException>(
            () => forest.FitAsync(table, "target", new SynchronousProgress(now => steps.Add(now.Step)), Token));

        Assert.Contains("the limit is 8 MB (Cluster:Learning:ModelBytes)", error.Message);
        Assert.DoesNotContain(steps, step => step.EndsWith(" of 10000", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task Journal_StepLargerThanAMessage_ReachesTheNextDriver()
    {
        var silos = small.Cluster.Silos.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<LearningServices>()).ToList();
        double[] values = [.. Enumerable.Range(0, SmallMessageCluster.MessageBytes / 2).Select(number => (double)number)];
        var task = Guid.NewGuid();
        await using var journal = new Journal(silos[0], task);

        journal.Note(new NotedStep(0, 1, new Trained<FittedImputer>(new FittedImputer(values))));

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var next = new Journal(silos[1], task);
        while (next.Find(0) is null)
            await next.RestoreAsync().WaitAsync(deadline.Token);
        Assert.Equal(values, ((Trained<FittedImputer>)next.Find(0)!.Step).Model.Values);
    }

    [LongFact]
    public async Task Predictions_LargerThanAMessage_AreNotReportedAsSilence()
    {
        var rows = Enumerable.Range(0, SmallMessageCluster.MessageBytes / 6).Select(row => $"{row % 7},{row % 5}");
        await File.WriteAllLinesAsync(_folder.File("rows.csv"), rows.Prepend("x,y"), Token);
        var table = await Cluster.Learning.ReadAsync(_folder.File("rows.csv"), null, Token);
        var model = await new global::Cluster.Learning.Ridge().FitAsync(table, "y", null, Token);

        var error = await Assert.ThrowsAsync<MessageTooLargeException>(() => model.PredictAsync(table, Token));

        Assert.Contains(SmallMessageCluster.MessageBytes.ToString("N0", CultureInfo.InvariantCulture), error.Message);
    }
}
