using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Writes PCA and k-means models as double-precision ONNX operators.</summary>
/// <remarks>
/// The results are bit-identical to the silos', which Gemm and ReduceSum would not be. The last bit matters for ties between centers, and
/// at a boosting threshold, which can equal the value of a training row.
/// </remarks>
internal static class ReducerGraph
{
    /// <summary>Adds a pipeline step and returns its output features.</summary>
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

    // One center at a time: holding all differences would take rows x centers x features of memory.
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
