using Cluster.Learning.Torch;
using Cluster.Tests.Learning;
using static TorchSharp.torch;
using static TorchSharp.torch.nn;

namespace Cluster.Torch;

/// <summary>Defines the test networks, and starts silos that register them.</summary>
internal static class Networks
{
    public static Module<Tensor, Tensor> Perceptron(int features, int outputs) =>
        Sequential(Linear(features, 16), ReLU(), Linear(16, outputs));

    /// <summary>Starts silos, or skips the test where Torch cannot be loaded.</summary>
    public static Task<LearningCluster> StartAsync(short silos, bool losesASilo = false)
    {
        Assert.SkipWhen(TorchRuntime.Problem is not null, TorchRuntime.Problem ?? "");
        return LearningCluster.StartAsync(silos, silo => silo.AddMedia()
            .AddTorchNetwork("perceptron", Perceptron)
            .AddTorchNetwork("images", (_, outputs) => Sequential(
                Unflatten(1, [1, 8, 8]), Sequential(Conv2d(1, 8, 3, padding: 1), BatchNorm2d(8), ReLU(), MaxPool2d(2)), Flatten(),
                Dropout(0.1), Linear(128, 32), Tanh(), Linear(32, outputs)))
            .AddTorchNetwork("normalized", (features, outputs) => Sequential(
                Linear(features, 16), BatchNorm1d(16), ReLU(), Dropout(0.1), Linear(16, outputs)))
            .AddTorchNetwork("pixel", (features, outputs) => Sequential(
                Unflatten(1, [features, 1, 1]), BatchNorm2d(features), Flatten(), Linear(features, outputs)))
            .AddTorchNetwork("residual", (features, outputs) => new Residual(features, outputs))
            .AddTorchNetwork("softmax", (features, outputs) => Sequential(Linear(features, outputs), Softmax(1)))
            .AddTorchNetwork("sigmoid", (features, outputs) => Sequential(Linear(features, outputs), Sigmoid()))
            .AddTorchNetwork("logarithms", (features, outputs) => Sequential(Linear(features, outputs), LogSoftmax(1)))
            .AddTorchNetwork("seven", (features, _) => Linear(features, 7)), losesASilo);
    }

    private sealed class Residual : Module<Tensor, Tensor>
    {
        private readonly Module<Tensor, Tensor> _inner;
        private readonly Module<Tensor, Tensor> _last;

        public Residual(int features, int outputs) : base(nameof(Residual))
        {
            (_inner, _last) = (Perceptron(features, features), Linear(features, outputs));
            RegisterComponents();
        }

        public override Tensor forward(Tensor input) => _last.call(input + _inner.call(input));
    }
}
