using Cluster.Learning.Onnx;
using TorchSharp;
using TorchSharp.Modules;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>Writes a sequence of common layers as ONNX operators. TorchSharp has no exporter.</summary>
/// <param name="graph">The graph.</param>
/// <param name="module">The layers.</param>
/// <param name="state">The name of the tensor with all weights and buffers. Each layer takes slices of it.</param>
internal sealed class LayerGraph(OnnxGraph graph, FlatModule module, string state)
{
    /// <summary>Adds the layers before the first unsupported one. Returns their output and the unsupported layer's type, if any.</summary>
    public (string Output, string? Unknown) Add(string part, int features)
    {
        using var untracked = no_grad();
        module.Module.eval();

        // Run one row through the layers to find their output shapes.
        var sample = zeros(1, features);
        foreach (var layer in Layers(module.Module))
        {
            if (layer is not nn.Module<Tensor, Tensor> known || layer.GetType().Assembly != typeof(Sequential).Assembly)
                return (part, layer.GetType().Name);
            sample = known.call(sample);
            if (Add(layer, part, sample.shape) is not { } output)
                return (part, layer.GetType().Name);
            part = output;
        }
        return (part, null);
    }

    /// <summary>The layers in order. A class that derives from Sequential is one layer, since it may compute anything.</summary>
    public static IEnumerable<nn.Module> Layers(nn.Module layer) =>
        layer.GetType() == typeof(Sequential) ? layer.children().SelectMany(Layers) : [layer];

    private static OnnxAttribute[] Window(long[] kernel, long[]? stride, long[]? padding, long[]? dilation) =>
    [
        OnnxAttribute.Of("kernel_shape", kernel),
        OnnxAttribute.Of("strides", stride ?? kernel),
        OnnxAttribute.Of("pads", padding is null ? new long[2 * kernel.Length] : [.. padding, .. padding]),
        OnnxAttribute.Of("dilations", dilation ?? Array.ConvertAll(kernel, _ => 1L)),
    ];

    private string? Add(nn.Module layer, string input, long[] shape) => layer switch
    {
        Dropout or Dropout1d or Dropout2d or AlphaDropout or Identity => input,
        PReLU prelu => graph.Add(
            "PRelu", [input, graph.Add("Reshape", [.. Slices(prelu.weight), Numbers([-1, .. shape.Skip(2).Select(_ => 1L)])])]),
        Flatten or Unflatten when shape[0] == 1 => graph.Add("Reshape", [input, Numbers([-1, .. shape[1..]])]),
        Linear linear when shape.Length == 2 =>
            graph.Add("Gemm", [input, .. Slices(linear.weight, linear.bias)], OnnxAttribute.Of("transB", 1)),
        (Conv1d or Conv2d) and Convolution { padding_mode: PaddingModes.Zeros, padding_type: null } conv => graph.Add(
            "Conv",
            [input, .. Slices(conv.weight, conv.bias)],
            [.. Window(conv.kernel_size, conv.stride, conv.padding, conv.dilation), OnnxAttribute.Of("group", conv.groups)]),
        MaxPool2d { ceil_mode: false } pool =>
            graph.Add("MaxPool", [input], Window(pool.kernel_size, pool.stride, pool.padding, pool.dilation)),
        MaxPool1d { ceil_mode: false } pool when shape.Length == 3 => graph.Add(
            "MaxPool", [input], Window([pool.kernel_size], [pool.stride ?? pool.kernel_size], [pool.padding ?? 0], [pool.dilation ?? 1])),
        AdaptiveAvgPool2d when shape is [_, _, 1, 1] => graph.Add("GlobalAveragePool", [input]),
        LayerNorm norm => graph.Add(
            "LayerNormalization",
            norm.elementwise_affine ? [input, .. Slices(norm.weight, norm.bias)] : [input, Ones(norm.normalized_shape)],
            OnnxAttribute.Of("axis", -norm.normalized_shape.Length),
            OnnxAttribute.OfSingle("epsilon", norm.eps)),
        BatchNorm { affine: true, track_running_stats: true } norm => graph.Add(
            "BatchNormalization",
            [input, .. Slices(norm.weight, norm.bias, norm.running_mean, norm.running_var)],
            OnnxAttribute.OfSingle("epsilon", norm.eps)),
        _ => new ActivationGraph(graph, input).Add(layer),
    };

    private IEnumerable<string> Slices(params Tensor?[] tensors) => tensors.OfType<Tensor>().Select(tensor =>
    {
        var start = module.Weights.Concat(module.Buffers).TakeWhile(other => other.Handle != tensor.Handle).Sum(other => other.numel());
        return graph.Add(
            "Reshape", [graph.Add("Slice", [state, Numbers([start]), Numbers([start + tensor.numel()])]), Numbers(tensor.shape)]);
    });

    private string Ones(long[] shape) => graph.Cast(graph.Add("Expand", [Numbers([1]), Numbers(shape)]), OnnxType.Single);

    private string Numbers(long[] values) => graph.AddConstant(values, values.Length);
}
