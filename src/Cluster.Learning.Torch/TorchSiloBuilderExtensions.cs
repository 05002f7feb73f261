using Cluster.Learning.Torch;
using Cluster.Learning.Training;
using Microsoft.Extensions.DependencyInjection;
using static TorchSharp.torch;

namespace Orleans.Hosting;

/// <summary>Extension methods that add TorchSharp networks to a silo.</summary>
public static class TorchSiloBuilderExtensions
{
    /// <summary>
    /// Registers a network that clients can train by name, with <c>NeuralNetClassifier</c> or <c>NeuralNetRegressor</c>. Register the same
    /// network on every silo.
    /// </summary>
    /// <remarks>
    /// Training seeds Torch's random number generator and sets Torch's thread count to one. Both are process-wide, so other code that draws
    /// random numbers from Torch during training changes the resulting model.
    /// </remarks>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">The network's name.</param>
    /// <param name="create">
    /// Creates a new module on the CPU from the number of features and the number of outputs. The module maps a <c>float32</c> tensor of
    /// shape (rows, features) to one of shape (rows, outputs). The outputs are one logit per class, or a single number.
    /// </param>
    public static ISiloBuilder AddTorchNetwork(this ISiloBuilder builder, string name, Func<int, int, nn.Module<Tensor, Tensor>> create)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(create);
        builder.Services.AddSingleton(new NamedNetwork(name, shape => new TorchNetwork(shape, create)));
        return builder.AddClusterLearning();
    }
}
