using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Cluster.Formats;
using Cluster.Learning.Onnx;
using Cluster.Learning.Training;
using TorchSharp.PyBridge;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>Runs a user's TorchSharp module. Each call rents its own instance and loads the call's weights into it.</summary>
internal sealed class TorchNetwork(NetworkShape shape, Func<int, int, nn.Module<Tensor, Tensor>> create) : INetwork
{
    private readonly ConcurrentBag<FlatModule> _idle = [];

    /// <summary>Whether the module draws random numbers, keyed by training mode. Calls that draw run one at a time.</summary>
    private readonly ConcurrentDictionary<bool, bool> _draws = [];

    public bool NormalizesRows => Use(module => module.Module.modules().Any(layer => layer is TorchSharp.Modules.BatchNorm1d));

    private int Outputs => Math.Max(1, shape.Classes);

    public NetworkState Create(uint seed, ReadOnlyMemory<byte> stateDict)
    {
        TorchRuntime.Enter();
        using var module = Build(seed);
        using var scope = NewDisposeScope();
        if (!stateDict.IsEmpty)
            Load(module, stateDict);
        return module.Read();
    }

    public Gradient Differentiate(NetworkState state, float[] features, float[] targets, uint seed) => Use(module =>
    {
        var (outputs, wanted) = (Forward(module, state, features, isTraining: true, seed), FlatModule.ToTensor(targets, targets.Length));
        var loss = shape.Classes == 0
            ? nn.functional.mse_loss(outputs.squeeze(1), wanted, nn.Reduction.Sum)
            : nn.functional.cross_entropy(outputs, wanted.to_type(int64), reduction: nn.Reduction.Sum);
        module.Module.zero_grad();
        loss.backward();
        return new Gradient(
            targets.Length,
            loss.item<float>(),
            FlatModule.ToArray([.. module.Weights.Select(weight => weight.grad ?? zeros_like(weight))]),
            FlatModule.ToArray(module.Buffers));
    });

    public float[] Predict(NetworkState state, float[] features) => Use(module =>
    {
        using var untracked = no_grad();
        var outputs = Forward(module, state, features, isTraining: false, seed: 0);
        return FlatModule.ToArray(shape.Classes == 0 ? outputs : outputs.softmax(1));
    });

    // A module of the user's own may call softmax as a function, which only its outputs show.
    public bool GivesProbabilities(NetworkState state) => Use(module =>
    {
        using var untracked = no_grad();
        var outputs = FlatModule.ToArray(Forward(module, state, new float[shape.Features], isTraining: false, seed: 0));
        return LayerGraph.Layers(module.Module).LastOrDefault() is TorchSharp.Modules.Sigmoid
            || (outputs.Min() >= 0 && Math.Abs(outputs.Sum() - 1) < 1e-5);
    });

    public byte[] ToStateDict(NetworkState state) => Use(module =>
    {
        Write(module, state);
        using var file = new MemoryStream();
        module.Module.save_py(file, leaveOpen: true);
        return file.ToArray();
    });

    public string? FindLayerWithoutOnnx() => Use(module => new LayerGraph(new OnnxGraph(), module, "").Add("", shape.Features).Unknown);

    public string AddTo(OnnxGraph graph, string features, string state) =>
        Use(module => new LayerGraph(graph, module, state).Add(features, shape.Features).Output);

    public void Dispose()
    {
        while (_idle.TryTake(out var module))
            module.Dispose();
    }

    private FlatModule Build(uint seed) => new(TorchRuntime.WithSeed(seed, () => create(shape.Features, Outputs)));

    private T Use<T>(Func<FlatModule, T> work)
    {
        TorchRuntime.Enter();
        var module = _idle.TryTake(out var idle) ? idle : Build(seed: 0);
        try
        {
            using var scope = NewDisposeScope();
            return work(module);
        }
        catch (ExternalException e)
        {
            // The other lines are libtorch's stack.
            throw new TableException($"Network '{shape.Name}' failed on rows of {shape.Features} features: {e.Message.Split('\n')[0]}", e);
        }
        finally
        {
            _idle.Add(module);
        }
    }

    private Tensor Forward(FlatModule module, NetworkState state, float[] features, bool isTraining, uint seed)
    {
        var rows = features.Length / shape.Features;
        module.Module.train(isTraining);

        // Probe before writing the state, because the probe changes running statistics.
        var draws = _draws.GetOrAdd(isTraining, _ => TorchRuntime.Confirm(() => TorchRuntime.Draws(() => Call()), _ => []));
        var outputs = TorchRuntime.Confirm(
            () =>
            {
                Write(module, state);
                return draws ? TorchRuntime.WithSeed(seed, Call) : Call();
            },
            result => FlatModule.ToArray([result, .. module.Buffers]));
        return outputs.shape.SequenceEqual([rows, Outputs])
            ? outputs
            : throw new TableException(
                $"Network '{shape.Name}' gives a tensor of {string.Join(" x ", outputs.shape)} for {rows} rows. "
                + $"Let it give {Outputs} outputs for each row.");

        Tensor Call() => module.Module.call(FlatModule.ToTensor(features, rows, shape.Features));
    }

    private void Write(FlatModule module, NetworkState state)
    {
        if (state.Layout != module.Layout)
        {
            throw new TableException(
                $"Network '{shape.Name}' of a silo has the tensors {module.Layout}. The model has {state.Layout}. "
                + $"Give a changed network a new name.");
        }
        module.Write(state);
    }

    private void Load(FlatModule module, ReadOnlyMemory<byte> stateDict)
    {
        try
        {
            // Avoids load_py, which silently broadcasts a smaller tensor to a larger one.
            var (given, own) = (StateDictFile.Read(stateDict), module.Module.state_dict());
            if (given.Keys.Except(own.Keys).FirstOrDefault() is { } extra)
                throw new InvalidDataException($"The network has no '{extra}'.");
            using var untracked = no_grad();
            foreach (var (name, tensor) in own)
            {
                tensor.copy_(given.GetValueOrDefault(name) is { } value && value.shape.SequenceEqual(tensor.shape)
                    ? value
                    : throw new InvalidDataException($"'{name}' is missing or has another size."));
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The zip and pickle readers throw many exception types for an invalid file.
            throw new TableException(
                $"StateDict does not fit network '{shape.Name}': "
                    + $"{e.Message.Split('\n')[0]} Give a file of torch.save(model.state_dict(), path) with the tensors {module.Layout}.",
                e);
        }
    }
}
