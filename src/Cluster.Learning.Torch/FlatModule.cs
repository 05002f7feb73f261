using System.Runtime.InteropServices;
using Cluster.Learning.Training;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>
/// A module whose tensors are read and written as the two arrays of a <see cref="NetworkState"/>. One thread uses it at a time.
/// </summary>
internal sealed class FlatModule : IDisposable
{
    public FlatModule(nn.Module<Tensor, Tensor> module)
    {
        Module = module;
        // Layers may share a parameter.
        var tensors = module.state_dict().OrderBy(entry => entry.Key, StringComparer.Ordinal).DistinctBy(entry => entry.Value.Handle)
            .ToList();
        Weights = [.. tensors.Select(entry => entry.Value).Where(tensor => tensor.requires_grad)];
        Buffers = [.. tensors.Select(entry => entry.Value).Where(tensor => !tensor.requires_grad)];
        Layout = string.Join(
            ", ",
            tensors.Select(entry => $"{entry.Key} [{string.Join(" x ", entry.Value.shape)}]{(entry.Value.requires_grad ? "" : " fixed")}"));
    }

    public nn.Module<Tensor, Tensor> Module { get; }

    public IReadOnlyList<Tensor> Weights { get; }

    public IReadOnlyList<Tensor> Buffers { get; }

    public string Layout { get; }

    /// <summary>
    /// Copies values into a tensor that libtorch allocates. Rounding in its kernels depends on memory alignment, which varies among .NET
    /// arrays.
    /// </summary>
    public static Tensor ToTensor(ReadOnlySpan<float> values, params long[] shape)
    {
        var tensor = empty(shape, float32);
        MemoryMarshal.AsBytes(values).CopyTo(tensor.bytes);
        return tensor;
    }

    /// <summary>Concatenates the values of the tensors.</summary>
    public static float[] ToArray(params IReadOnlyList<Tensor> tensors)
    {
        var values = new float[tensors.Sum(tensor => tensor.numel())];
        var rest = MemoryMarshal.AsBytes(values.AsSpan());
        foreach (var tensor in tensors)
        {
            var bytes = tensor.detach().to_type(float32).contiguous().bytes;
            bytes.CopyTo(rest);
            rest = rest[bytes.Length..];
        }
        return values;
    }

    public NetworkState Read() => new(Layout, ToArray(Weights), ToArray(Buffers));

    public void Write(NetworkState state)
    {
        using var untracked = no_grad();
        Write(state.Weights, Weights);
        Write(state.Buffers, Buffers);
    }

    public void Dispose() => Module.Dispose();

    private static void Write(ReadOnlySpan<float> values, IReadOnlyList<Tensor> tensors)
    {
        foreach (var tensor in tensors)
        {
            var count = (int)tensor.numel();
            tensor.copy_(ToTensor(values[..count], tensor.shape));
            values = values[count..];
        }
    }
}
