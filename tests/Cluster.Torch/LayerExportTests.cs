using Cluster.Learning;
using Cluster.Learning.Torch;
using Cluster.Tests.Learning;
using static TorchSharp.torch;
using static TorchSharp.torch.nn;

namespace Cluster.Torch;

[Collection(nameof(Networks))]
public sealed class LayerExportTests
{
    // Each maps 12 numbers to 12.
    private static readonly Dictionary<string, Func<Module<Tensor, Tensor>>> Layers = new()
    {
        ["SELU"] = () => SELU(),
        ["Softsign"] = () => Softsign(),
        ["Hardswish"] = () => Hardswish(),
        ["Hardsigmoid"] = () => Hardsigmoid(),
        ["LeakyReLU"] = () => LeakyReLU(0.3, inplace: true),
        ["ELU"] = () => ELU(0.5),
        ["CELU"] = () => CELU(2),
        ["ReLU6"] = () => ReLU6(),
        ["SiLU"] = () => SiLU(),
        ["Mish"] = () => Mish(),
        ["GELU"] = () => GELU(),
        ["GELU by tanh"] = () => GELU(TorchSharp.Modules.GELU.Approximate.tanh),
        ["Softplus"] = () => Softplus(0.5, 2),
        ["Softmax"] = () => In([3, 4], Softmax(1)),
        ["LogSoftmax"] = () => In([3, 4], LogSoftmax(-1)),
        ["PReLU"] = () => PReLU(1),
        ["PReLU by channel"] = () => In([2, 3, 2], PReLU(2)),
        ["LayerNorm"] = () => LayerNorm(12, eps: 0.5),
        ["LayerNorm without bias"] = () => In([2, 3, 2], LayerNorm([3, 2], bias: false)),
        ["LayerNorm without weights"] = () => In([3, 4], LayerNorm([4], elementwise_affine: false)),
        ["Conv1d"] = () => In([2, 6], Conv1d(2, 4, 3, padding: 1), MaxPool1d(2), Dropout1d(), AlphaDropout()),
        ["AdaptiveAvgPool2d"] = () => In([1, 3, 4], Conv2d(1, 12, 2), AdaptiveAvgPool2d(1)),
        ["one activation twice"] = () =>
        {
            var shared = SiLU();
            return Sequential(shared, Linear(12, 12), shared);
        },
    };

    [LongFact]
    public async Task Layers_AnswerAsTorchDoes_InPythonsOnnxRuntime()
    {
        Python.SkipIfMissing();
        Assert.SkipWhen(TorchRuntime.Problem is not null, TorchRuntime.Problem ?? "");
        using var folder = new TemporaryFolder();
        await using var cluster = await LearningCluster.StartAsync(1, silo =>
        {
            foreach (var (name, layer) in Layers)
                silo.AddTorchNetwork(name, (features, outputs) => Sequential(Linear(features, 12), layer(), Linear(12, outputs)));
        });
        var token = TestContext.Current.CancellationToken;
        var file = folder.Write("wide.csv", "x,y\n" + string.Concat(Enumerable.Range(-20, 41).Select(x => $"{x},{x % 7}\n")));
        var (table, check) = (await cluster.Client.Learning.ReadAsync(file, null, token), new OnnxCheck(cluster.Client, folder.Path));

        foreach (var name in Layers.Keys)
        {
            var network = new NeuralNetRegressor(name) { MaxEpochs = 3, Shards = 1, LearningRate = 0.05, RandomState = 1 };
            var model = await network.FitAsync(table, "y", null, token);
            Assert.Null(model.Report.LayerWithoutOnnx);
            await check.AddAsync(name, model, OnnxCheck.Rows(file));
        }

        await check.AssertSameAnswersAsync();
    }

    private static TorchSharp.Modules.Sequential In(long[] shape, params Module<Tensor, Tensor>[] layers) =>
        Sequential(Unflatten(1, shape), Sequential(layers), Flatten());
}
