using Cluster.Learning.Onnx;
using TorchSharp.Modules;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>Writes an activation of <paramref name="x"/> with the operations of ONNX's opset 17, which lacks Gelu and Mish.</summary>
internal sealed class ActivationGraph(OnnxGraph graph, string x)
{
    /// <summary>Returns the layer's output, or null if the layer is not a known activation.</summary>
    public string? Add(nn.Module layer) => layer switch
    {
        ReLU => Apply("Relu", x),
        Tanh => Apply("Tanh", x),
        Sigmoid => Apply("Sigmoid", x),
        SELU => Apply("Selu", x),
        Softsign => Apply("Softsign", x),
        Hardswish => Apply("HardSwish", x),
        Hardsigmoid => WithAlpha("HardSigmoid", 1.0 / 6),
        LeakyReLU leaky => WithAlpha("LeakyRelu", leaky.negative_slope),
        ELU elu => WithAlpha("Elu", elu.alpha),
        CELU celu => WithAlpha("Celu", celu.alpha),
        ReLU6 => Apply("Clip", x, Number(0), Number(6)),
        SiLU => Apply("Mul", x, Apply("Sigmoid", x)),
        Mish => Apply("Mul", x, Apply("Tanh", Apply("Softplus", x))),
        GELU { approximate: GELU.Approximate.none } => Gelu(Apply("Erf", Times(Math.Sqrt(0.5), x))),
        GELU => Gelu(Apply("Tanh", Times(Math.Sqrt(2 / Math.PI), Apply("Add", x, Times(0.044715, Apply("Pow", x, Number(3))))))),
        Softplus soft when Times(soft.beta, x) is var scaled =>
            Apply("Where", Apply("Greater", scaled, Number(soft.threshold)), x, Times(1 / soft.beta, Apply("Softplus", scaled))),
        Softmax max => graph.Add("Softmax", [x], OnnxAttribute.Of("axis", max.dim)),
        LogSoftmax max => graph.Add("LogSoftmax", [x], OnnxAttribute.Of("axis", max.dim)),
        _ => null,
    };

    private string Gelu(string erf) => Apply("Mul", Times(0.5, x), Apply("Add", erf, Number(1)));

    private string Apply(string operation, params string[] inputs) => graph.Add(operation, inputs);

    private string WithAlpha(string operation, double alpha) => graph.Add(operation, [x], OnnxAttribute.OfSingle("alpha", alpha));

    private string Times(double factor, string part) => Apply("Mul", part, Number(factor));

    private string Number(double value) => graph.Cast(graph.AddConstant([value]), OnnxType.Single);
}
