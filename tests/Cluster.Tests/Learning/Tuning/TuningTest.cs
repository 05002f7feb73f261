using Cluster.Learning;

namespace Cluster.Tests.Learning;

/// <summary>Base class for tests that create their own tables on the shared silos.</summary>
public abstract class TuningTest(SharedLearningCluster shared) : IDisposable
{
    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected string Folder { get; } = Directory.CreateTempSubdirectory("tuning").FullName;

    protected ClusterClient Client => shared.Cluster.Client;

    public void Dispose()
    {
        Directory.Delete(Folder, true);
        GC.SuppressFinalize(this);
    }

    protected static async Task AssertRefusedAsync(string words, Estimator estimator, LearningTable table) =>
        Assert.Contains(words, (await Assert.ThrowsAsync<LearningFailedException>(() => FitAsync(estimator, table))).Message);

    protected static Task<TrainedModel> FitAsync(Estimator estimator, LearningTable table) => estimator.FitAsync(table, "y", null, Token);

    protected string Write(params IEnumerable<string> lines)
    {
        var file = Path.Combine(Folder, $"{Guid.NewGuid():N}.csv");
        File.WriteAllLines(file, lines);
        return file;
    }

    protected Task<LearningTable> ReadAsync(string file) => Client.Learning.ReadAsync(file, cancellationToken: Token);

    protected async Task<TrainedModel> ReloadAsync(TrainedModel model)
    {
        var file = Path.Combine(Folder, "model.onnx");
        await model.SaveOnnxAsync(file, Token);
        return await Client.Learning.LoadOnnxAsync(file, Token);
    }
}
