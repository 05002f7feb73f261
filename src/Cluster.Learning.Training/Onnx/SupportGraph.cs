using Cluster.Learning.Training;

namespace Cluster.Learning.Onnx;

/// <summary>Converts support vector machines to and from double-precision ONNX operators.</summary>
internal static class SupportGraph
{
    private const string Vectors = "support vectors";
    private const string Intercepts = "intercepts";

    /// <summary>Adds a regressor. The output is each row's predicted value.</summary>
    /// <param name="graph">The graph.</param>
    /// <param name="features">The name of the feature tensor.</param>
    /// <param name="width">The number of features.</param>
    /// <param name="model">The regressor.</param>
    public static string Add(OnnxGraph graph, string features, int width, SupportVectorRegressor model)
    {
        var functions = model.Functions;
        // If all targets are nearly equal, there are no support vectors. Use a placeholder with a zero coefficient.
        var isEmpty = functions.Vectors.Length == 0;
        var vectors = isEmpty ? [new double[width]] : functions.Vectors;
        var kernels = AddKernel(graph, features, functions.Kernel, vectors);
        var coefficients = graph.AddConstant(
            Name(0), isEmpty ? [0] : [.. functions.Terms.Select(terms => terms[0].Coefficient)], vectors.Length, 1);
        return graph.Add("Gemm", [kernels, coefficients, graph.AddConstant(Intercepts, functions.Intercepts, 1)]);
    }

    /// <summary>Adds a classifier. The output is each row's index into the classes that have training rows.</summary>
    /// <remarks>
    /// Vectors are grouped by class, and each has a coefficient against every other class. The file therefore grows with the number of
    /// classes, not with the number of pairs.
    /// </remarks>
    /// <returns>The output's name, and the order of the vectors in the file.</returns>
    public static (string Classes, int[] Order) Add(OnnxGraph graph, string features, SupportVectorClassifier model)
    {
        var (functions, pairs, present) = (model.Functions, SupportVectorClassifier.Pairs(model.Rows), Present(model.Rows));
        var classOf = functions.Terms
            .Select(terms => terms[0].Coefficient > 0 ? pairs[terms[0].Function].First : pairs[terms[0].Function].Second)
            .ToArray();
        int[] order = [.. Enumerable.Range(0, classOf.Length).OrderBy(vector => classOf[vector])];
        var kernels = AddKernel(graph, features, functions.Kernel, [.. order.Select(vector => functions.Vectors[vector])]);
        long[] counts = [.. present.Select(number => (long)classOf.Count(other => other == number))];
        var parts = graph.AddMany(
            "Split", [kernels, graph.AddConstant(counts, counts.Length)], present.Length, OnnxAttribute.Of("axis", 1));

        var width = present.Length;
        var axis = graph.AddConstant([1L], 1);
        var sides = present.Select((number, place) =>
        {
            var coefficients = new double[counts[place] * width];
            foreach (var (row, vector) in order.Where(vector => classOf[vector] == number).Index())
            {
                foreach (var term in functions.Terms[vector])
                    coefficients[row * width + Array.IndexOf(present, Other(pairs[term.Function], number))] = term.Coefficient;
            }
            var sums = graph.Add("MatMul", [parts[place], graph.AddConstant(Name(place), coefficients, counts[place], width)]);
            return graph.Add("Unsqueeze", [sums, axis]);
        }).ToArray();
        var all = graph.Add("Concat", sides, OnnxAttribute.Of("axis", 1));
        var turned = graph.Add("Transpose", [all], OnnxAttribute.Of("perm", [0, 2, 1]));

        // A pair's decision function is positive for its first class. It appears in the matrix rows of both classes.
        var intercepts = new double[width * width];
        foreach (var (function, pair) in pairs.Index())
        {
            var (first, second) = (Array.IndexOf(present, pair.First), Array.IndexOf(present, pair.Second));
            intercepts[first * width + second] = intercepts[second * width + first] = functions.Intercepts[function];
        }
        var values = graph.Add("Add", [graph.Add("Add", [all, turned]), graph.AddConstant(Intercepts, intercepts, width, width)]);
        bool[] isFirst = [.. Enumerable.Range(0, width * width).Select(cell => cell / width <= cell % width)];
        var isPositive = graph.Add("Greater", [values, graph.AddConstant([0.0], 1)]);
        var wins = graph.Add("Cast", [graph.Add("Equal", [isPositive, graph.AddConstant(isFirst, width, width)])], OnnxAttribute.Of(
            "to", (long)OnnxType.Single));
        var votes = graph.Add("ReduceSum", [wins, graph.AddConstant([2L], 1)], OnnxAttribute.Of("keepdims", 0));
        return (graph.Add("ArgMax", [votes], OnnxAttribute.Of("axis", 1), OnnxAttribute.Of("keepdims", 0)), order);
    }

    public static SupportVectorRegressor ReadRegressor(OnnxFile file, Kernel kernel, int features)
    {
        SupportTerm[][] terms = [.. file.Doubles(Name(0)).Select(coefficient => new[] { new SupportTerm(0, coefficient) })];
        return new SupportVectorRegressor(
            new SupportFunctions(kernel, Rows(terms.Length), [.. file.Doubles(Vectors).Chunk(features)], terms, file.Doubles(Intercepts)));
    }

    /// <summary>Reads a classifier.</summary>
    /// <param name="file">The file.</param>
    /// <param name="kernel">Its kernel.</param>
    /// <param name="features">How many features it has.</param>
    /// <param name="rows">How many training rows each class had.</param>
    /// <param name="order">The order of the vectors in the file. The training order is restored so that sums round the same way.</param>
    public static SupportVectorClassifier ReadClassifier(OnnxFile file, Kernel kernel, int features, long[] rows, int[] order)
    {
        var (pairs, present) = (SupportVectorClassifier.Pairs(rows), Present(rows));
        var functions = pairs.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        var intercepts = file.Doubles(Intercepts);
        var inFile = present.SelectMany(
            (number, place) => file.Doubles(Name(place)).Chunk(present.Length).Select(coefficients => coefficients.Index()
                .Where(other => other.Item != 0)
                .Select(other => new SupportTerm(functions[Pair(number, present[other.Index])], other.Item))
                .OrderBy(term => term.Function).ToArray()));
        var (terms, vectors) = (new SupportTerm[order.Length][], new double[order.Length][]);
        foreach (var (place, (term, vector)) in inFile.Zip(file.Doubles(Vectors).Chunk(features)).Index())
            (terms[order[place]], vectors[order[place]]) = (term, vector);
        return new SupportVectorClassifier(
            new SupportFunctions(
                kernel, Rows(order.Length), vectors, terms,
                [
                    .. pairs.Select(
                        pair => intercepts[Array.IndexOf(present, pair.First) * present.Length + Array.IndexOf(present, pair.Second)]),
                ]),
            rows);
    }

    /// <summary>The classes that have rows.</summary>
    public static int[] Present(long[] rows) => [.. rows.Index().Where(one => one.Item > 0).Select(one => one.Index)];

    // The kernel of each row with each vector.
    private static string AddKernel(OnnxGraph graph, string features, Kernel kernel, double[][] vectors)
    {
        var known = graph.AddConstant(Vectors, [.. vectors.SelectMany(vector => vector)], vectors.Length, vectors[0].Length);
        var products = graph.Add("Gemm", [features, known], OnnxAttribute.Of("transB", 1));
        if (kernel.Kind == KernelKind.Linear)
            return products;
        if (kernel.Kind == KernelKind.Poly)
        {
            var sums = graph.Add(
                "Add", [graph.Add("Mul", [products, graph.AddConstant([kernel.Gamma], 1)]), graph.AddConstant([kernel.Coef0], 1)]);
            return graph.Add("Pow", [sums, graph.AddConstant([(double)kernel.Degree], 1)]);
        }

        var squares = graph.Add(
            "ReduceSum", [graph.Add("Mul", [features, features]), graph.AddConstant([1L], 1)], OnnxAttribute.Of("keepdims", 1));
        var own = graph.AddConstant([.. vectors.Select(vector => vector.Sum(value => value * value))], 1, vectors.Length);
        var distances = graph.Add("Sub", [graph.Add("Add", [squares, own]), graph.Add("Mul", [products, graph.AddConstant([2.0], 1)])]);
        return graph.Add("Exp", [graph.Add("Mul", [distances, graph.AddConstant([-kernel.Gamma], 1)])]);
    }

    private static string Name(int place) => $"coefficients {place}";

    private static int Other((int First, int Second) pair, int number) => pair.First == number ? pair.Second : pair.First;

    private static (int First, int Second) Pair(int one, int other) => one < other ? (one, other) : (other, one);

    private static long[] Rows(int count) => [.. Enumerable.Range(0, count).Select(row => (long)row)];
}
