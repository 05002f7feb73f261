using System.Text.Json;
using Cluster.Learning;
using Cluster.Tests.Learning;

namespace Cluster.Torch;

/// <summary>A network with BatchNorm learns handwritten digits from images that Pillow writes.</summary>
[Collection(nameof(Networks))]
public sealed class ImageNetworkTests : IAsyncLifetime
{
    private static readonly NeuralNetClassifier Network =
        new("images") { MaxEpochs = 6, BatchSize = 64, LearningRate = 0.01, EarlyStopping = true, RandomState = 1 };

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await Python.RunAsync(
        """
        import os, sys, numpy
        from PIL import Image
        for number, row in enumerate(numpy.loadtxt(sys.argv[1], delimiter=',', skiprows=1, max_rows=600).astype('uint8')):
            os.makedirs(f'{sys.argv[2]}/{row[64]}', exist_ok=True)
            Image.fromarray(row[:64].reshape(8, 8) * 15).save(f'{sys.argv[2]}/{row[64]}/{number}.png')
        """,
        LearningCluster.File("digits.csv"),
        _folder.File("digits"));

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return default;
    }

    [LongFact]
    public async Task Model_AnswersAlike_InTorch_OnSilosWithoutIt_AndInPython()
    {
        await using var cluster = await Networks.StartAsync(2);
        await using var plain = await LearningCluster.StartAsync(1, silo => silo.AddMedia());
        await using var bare = await LearningCluster.StartAsync(1);
        var table = await ReadAsync(cluster);
        var (train, test) = table.StratifiedSplit("label", 0.2, 42);
        var files = Directory.GetFiles(_folder.Path, "*.png", SearchOption.AllDirectories).Order(StringComparer.Ordinal).ToArray();

        var model = await new Pipeline(new StandardScaler(), Network).FitAsync(train, "label", null, Token);
        await model.SaveOnnxAsync(_folder.File("model.onnx"), Token);
        await plain.Client.Models.PublishAsync("digits", model, Token);
        var rows = files.Select(file => new { image = File.ReadAllBytes(file) });
        var served = await plain.Client.Models.PredictManyAsync("digits", rows, Token);

        var python = await Python.RunAsync(
            """
            import sys, numpy, onnx, onnxruntime
            from PIL import Image
            onnx.checker.check_model(sys.argv[1], full_check=True)
            images = numpy.float32([[Image.open(file)] for file in sys.argv[2:]]) / 255
            print(onnxruntime.InferenceSession(sys.argv[1]).run(['probabilities'], {'image': images})[0].ravel().tolist())
            """,
            [_folder.File("model.onnx"), .. files]);
        Assert.InRange((await model.ScoreAsync(test, Token)).Score, 0.9, 1);
        Assert.Equal(await model.PredictAsync(table, Token), served.Select(answer => answer.Label));
        Assert.Equal(python.Deserialize<double[]>(), served.SelectMany(answer => answer.Scores), (x, y) => Math.Abs(x - y) < 1e-5);
        foreach (var refused in new Task[] { ReadAsync(bare), bare.Client.Models.PublishAsync("digits", model, Token) })
            Assert.Contains("AddMedia()", (await Assert.ThrowsAsync<LearningFailedException>(() => refused)).Message);
    }

    [LongFact]
    public async Task Model_OfAnyNumberOfSilos_HasTheSameBits()
    {
        var expected = await FitAsync(1);

        Assert.Equal(expected, await FitAsync(2));
        Assert.Equal(expected, await FitAsync(3));
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Model_WhenASiloDies_HasTheSameBits(bool isDriver) => Assert.Equal(await FitAsync(1), await FitAsync(3, isDriver));

    private Task<LearningTable> ReadAsync(LearningCluster cluster) =>
        cluster.Client.Learning.ReadImagesAsync(_folder.File("digits"), new() { Width = 8, Height = 8, Grayscale = true }, Token);

    private async Task<byte[]> FitAsync(short silos, bool? killsDriver = null)
    {
        await using var cluster = await Networks.StartAsync(silos, losesASilo: killsDriver is not null);
        var killing = killsDriver is null ? Task.CompletedTask : null;
        var model = await Network.FitAsync(await ReadAsync(cluster), "label", new SynchronousProgress(now =>
        {
            if (now.Round >= 15)
                killing ??= cluster.Silos.KillSiloAsync(cluster.Silos.Silos.First(silo => silo == cluster.Driver == killsDriver), Token);
        }), Token);
        Assert.NotNull(killing);
        await killing;
        await model.SaveOnnxAsync(_folder.File("model.onnx"), Token);
        return await File.ReadAllBytesAsync(_folder.File("model.onnx"), Token);
    }
}
