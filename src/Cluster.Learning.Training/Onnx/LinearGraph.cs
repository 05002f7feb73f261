using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Writes linear models as double-precision ONNX operators. The ai.onnx.ml ones support only single precision.</summary>
internal static class LinearGraph
{
    /// <summary>Adds a regressor. The output is each row's predicted value.</summary>
    public static string Add(OnnxGraph graph, string features, LinearModel model) => Combine(graph, features, [model]);

    /// <summary>
    /// Adds a classifier. The outputs are each row's index into the trained classes and, for logistic regression, their probabilities.
    /// </summary>
    public static (string Classes, string? Probabilities) Add(OnnxGraph graph, string features, LinearClassifier model)
    {
        // With two classes, the first one's function is zero.
        var functions = model.Functions.Length == 1
            ? [new LinearModel(new double[model.Functions[0].Coefficients.Length], 0), model.Functions[0]]
            : model.Functions;
        var values = Combine(graph, features, functions);
        var classes = graph.Add("ArgMax", [values], OnnxAttribute.Of("axis", 1), OnnxAttribute.Of("keepdims", 0));
        return (classes, model.Loss == ClassifierLoss.SquaredHinge ? null : graph.Add("Softmax", [values], OnnxAttribute.Of("axis", 1)));
    }

    private static string Combine(OnnxGraph graph, string features, LinearModel[] functions)
    {
        var coefficients = graph.AddConstant(
            [.. functions.SelectMany(function => function.Coefficients)], functions.Length, functions[0].Coefficients.Length);
        var intercepts = graph.AddConstant([.. functions.Select(function => function.Intercept)], functions.Length);
        return graph.Add("Gemm", [features, coefficients, intercepts], OnnxAttribute.Of("transB", 1));
    }
}
