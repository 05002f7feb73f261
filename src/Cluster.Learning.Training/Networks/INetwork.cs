using System.Collections.Concurrent;
using Cluster.Formats;
using Cluster.Learning.Onnx;

namespace Cluster.Learning.Training;

/// <summary>Runs a neural network. It keeps no weights between calls. Features and outputs are row-major. Thread-safe.</summary>
internal interface INetwork : IDisposable
{
    /// <summary>Whether a layer takes statistics over the rows of a call, and so cannot train on a single row.</summary>
    bool NormalizesRows { get; }

    /// <summary>Creates the initial weights from a PyTorch file, or randomly if the file is empty.</summary>
    NetworkState Create(uint seed, ReadOnlyMemory<byte> stateDict);

    /// <summary>Computes the loss of some rows and its gradient. The seed controls dropout.</summary>
    Gradient Differentiate(NetworkState state, float[] features, float[] targets, uint seed);

    /// <summary>For each row the predicted number, or the probability of each class.</summary>
    float[] Predict(NetworkState state, float[] features);

    /// <summary>Whether the outputs are probabilities already, rather than logits.</summary>
    bool GivesProbabilities(NetworkState state);

    /// <summary>The weights as a PyTorch file.</summary>
    byte[] ToStateDict(NetworkState state);

    /// <summary>The first layer that <see cref="AddTo"/> cannot write; null if it can write all.</summary>
    string? FindLayerWithoutOnnx();

    /// <summary>
    /// Adds the layers to a graph and returns their output. The features and the state (weights, then buffers) name single-precision
    /// tensors in the graph.
    /// </summary>
    string AddTo(OnnxGraph graph, string features, string state);
}

/// <summary>A network as it is built for a table.</summary>
/// <param name="Name">The name under which the network is registered.</param>
/// <param name="Features">The number of inputs per row.</param>
/// <param name="Classes">The number of classes; 0 for a regression.</param>
internal sealed record NetworkShape(string Name, int Features, int Classes);

/// <summary>A network's weights and buffers.</summary>
/// <param name="Layout">The names and shapes of its tensors. Only a network with the same layout can load this state.</param>
/// <param name="Weights">The trainable parameters.</param>
/// <param name="Buffers">Running statistics and frozen parameters.</param>
internal sealed record NetworkState(string Layout, float[] Weights, float[] Buffers);

/// <summary>A network that was added to a silo.</summary>
internal sealed record NamedNetwork(string Name, Func<NetworkShape, INetwork> Build);

/// <summary>The networks of this silo.</summary>
internal sealed class NetworkRegistry(IEnumerable<NamedNetwork> added) : IProcessLocal, IDisposable
{
    private readonly ConcurrentDictionary<NetworkShape, INetwork> _built = [];

    public bool Has(string name) => added.Any(network => network.Name == name);

    /// <exception cref="TableException">This silo has no network of that name.</exception>
    public INetwork Find(NetworkShape shape) =>
        _built.GetOrAdd(shape, added.LastOrDefault(network => network.Name == shape.Name)?.Build ?? throw new TableException(
            $"A silo has no network "
            + $"'{shape.Name}'{(added.Any() ? $", only {string.Join(", ", added.Select(network => network.Name))}" : "")}. "
            + "Add it to all silos with siloBuilder.AddTorchNetwork of the package Cluster.Learning.Torch."));

    public void Dispose()
    {
        foreach (var network in _built.Values)
            network.Dispose();
    }
}
