using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Principal components and clusters as operations of ONNX, in double precision.</summary>
/// <remarks>
/// They give the cluster's bits, which Gemm and ReduceSum would not. The last bit decides between equally near centers, and at a threshold
/// of boosting, which can be the value of a training row.
/// </remarks>
internal static class ReducerGraph
{
    /// <summary>The features that a step makes.</summary>
    public static string Add(OnnxGraph graph, string features, Reducer reducer)
    {
        if (reducer is not Projection pca)
            return graph.Add("Sqrt", [AddSquaredDistances(graph, features, (Centroids)reducer)]);
        var centered = graph.Add("Transpose", [graph.Add("Sub", [features, graph.AddConstant(pca.Mean, pca.Mean.Length)])]);
        return AddSums(graph, pca.Components.Select((axis, i) =>
            graph.Add("Mul", [centered, graph.AddConstant(Array.ConvertAll(axis, value => value * pca.ScaleOf(i)), axis.Length, 1)])));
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
        var columns = graph.Add("Transpose", [features]);
        return AddSums(graph, model.Centers.Select(center =>
        {
            var differences = graph.Add("Sub", [columns, graph.AddConstant(center, center.Length, 1)]);
            return graph.Add("Mul", [differences, differences]);
        }));
    }

    // Each term is a matrix of features by rows, and gives a column: the sum of the features, in their order.
    private static string AddSums(OnnxGraph graph, IEnumerable<string> terms)
    {
        var (axis, last) = (graph.AddConstant([0L]), graph.AddConstant([-1L], 1));
        string[] sums = [.. terms.Select(term => graph.Add("Gather", [graph.Add("CumSum", [term, axis]), last]))];
        return graph.Add("Transpose", [graph.Add("Concat", sums, OnnxAttribute.Of("axis", 0))]);
    }
}
