using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Principal components and clusters as operations of ONNX, in double precision.</summary>
internal static class ReducerGraph
{
    /// <summary>The features that a step makes.</summary>
    public static string Add(OnnxGraph graph, string features, Reducer reducer)
    {
        if (reducer is not Projection pca)
            return graph.Add("Sqrt", [AddSquaredDistances(graph, features, (Centroids)reducer)]);
        var centered = graph.Add("Sub", [features, graph.AddConstant(pca.Mean, pca.Mean.Length)]);
        double[] weights = [.. pca.Components.SelectMany((axis, i) => axis.Select(value => value * pca.ScaleOf(i)))];
        return graph.Add(
            "Gemm", [centered, graph.AddConstant(weights, pca.Components.Length, pca.Mean.Length)], OnnxAttribute.Of("transB", 1));
    }

    /// <summary>The number of each row's cluster, and its distance to each center.</summary>
    public static (string Clusters, string Distances) AddClusters(OnnxGraph graph, string features, Centroids model)
    {
        var squares = AddSquaredDistances(graph, features, model);
        return (graph.Add("ArgMin", [squares], OnnxAttribute.Of("axis", 1), OnnxAttribute.Of("keepdims", 0)), graph.Add("Sqrt", [squares]));
    }

    // Center by center: all differences at once would take rows times centers times features of memory.
    private static string AddSquaredDistances(OnnxGraph graph, string features, Centroids model)
    {
        var axes = graph.AddConstant([1L], 1);
        var squares = Array.ConvertAll(model.Centers, center =>
        {
            var differences = graph.Add("Sub", [features, graph.AddConstant(center, center.Length)]);
            return graph.Add("ReduceSum", [graph.Add("Mul", [differences, differences]), axes]);
        });
        return graph.Add("Concat", squares, OnnxAttribute.Of("axis", 1));
    }
}
