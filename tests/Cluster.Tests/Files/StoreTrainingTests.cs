using System.Text;
using Cluster.Learning;

namespace Cluster.Tests.Files;

[Collection(nameof(StoreSilos))]
public sealed class StoreTrainingTests(StoreSilos silos)
{
    private static readonly string Points =
        "x,z,y\n" + string.Concat(Enumerable.Range(0, 10_000).Select(i => $"{i},{i % 13},{(3 * i) + (i % 7)}\n"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterLearning Learning => silos.Client.Learning;

    [LongFact]
    public async Task Training_OverAStore_HasTheBitsOfLocalFiles_AndFetchesEachFileOnce()
    {
        await silos.Client.Data.ReadCsv<Point>(silos.Folder.Write("points/year=2024/a.csv", Points))
            .WriteParquetAsync("store://main/points/year=2025/b.parquet", Token);
        var before = silos.CachedBytes;

        var stored = await FitAsync(Learning.ReadAsync("store://main/points", null, Token));
        var fetched = silos.CachedBytes;
        await FitAsync(Learning.ReadAsync("store://main/points", null, Token));

        Assert.Equal((await FitAsync(Learning.ReadAsync(silos.Folder.File("points"), null, Token))).Bytes, stored.Bytes);
        Assert.Equal(["x", "z", "year"], stored.Report.Features);
        Assert.True(fetched > before);
        Assert.InRange(silos.CachedBytes - before, 0, 2 * (await silos.Store.ListAsync("points/", Token)).Sum(file => file.Length));
    }

    [LongFact]
    public async Task Training_WhoseFileWasReplaced_FailsByName()
    {
        silos.Folder.Write("changing.csv", Points);
        var table = await Learning.ReadAsync("store://main/changing.csv", null, Token);
        await silos.Store.PutAsync("changing.csv", Encoding.UTF8.GetBytes(Points.Replace('1', '2')), Token);

        var failure = await Assert.ThrowsAsync<LearningFailedException>(() => FitAsync(Task.FromResult(table)));

        Assert.Contains("store://main/changing.csv changed", failure.Message);
    }

    [LongFact]
    public async Task Model_SavedInAStore_IsLoadedAndPublishedFromThere()
    {
        const string Saved = "store://main/models/line.onnx";
        var model = await FitAsync(Learning.ReadAsync(silos.Folder.Write("line.csv", Points), null, Token));

        await model.SaveOnnxAsync(Saved, Token);

        Assert.Equal(model.Bytes, File.ReadAllBytes(silos.Folder.File("models/line.onnx")));
        Assert.Equal(model.Bytes, (await Learning.LoadOnnxAsync(Saved, Token)).Bytes);
        Assert.Equal(1, (await silos.Client.Models.PublishAsync("line", Saved, null, Token)).Version);
    }

    /// <summary>The split makes the model depend on the order of the rows.</summary>
    private static async Task<TrainedModel> FitAsync(Task<LearningTable> table) =>
        await new LinearRegression().FitAsync((await table).TrainTestSplit(randomState: 1).Train, "y", null, Token);

    private sealed record Point(int X, int Z, int Y);
}
