using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Linear models as operations of ONNX, in double precision: those for machine learning have single precision only.</summary>
internal static class LinearGraph
{
    /// <summary>The predicted number of each row.</summary>
    public static string Add(OnnxGraph graph, string features, LinearModel model) => Combine(graph, features, [model]);

    /// <summary>
    /// The place of each row's class among those of the training, and for logistic regression the probabilities of all of these.
    /// </summary>
    public static (string Classes, string? Probabilities) Add(OnnxGraph graph, string features, LinearClassifier model)
    {
        // Of two classes the first one's function is zero.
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
