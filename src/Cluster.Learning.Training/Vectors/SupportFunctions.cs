using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>Functions that are sums of kernels with some of the training rows, the support vectors, plus an intercept.</summary>
/// <param name="Kernel">The kernel of all functions.</param>
/// <param name="Rows">The numbers of the support vectors in the training table, in ascending order.</param>
/// <param name="Vectors">Their features.</param>
/// <param name="Terms">For each support vector, the functions that it belongs to and its coefficient there.</param>
/// <param name="Intercepts">The intercept of each function.</param>
internal sealed record SupportFunctions(Kernel Kernel, long[] Rows, double[][] Vectors, SupportTerm[][] Terms, double[] Intercepts)
{
    private readonly KernelPoints _points = new(Vectors);

    /// <summary>Makes the functions from solved problems.</summary>
    public static SupportFunctions From(Kernel kernel, SupportProblem[] problems, double[] intercepts)
    {
        var vectors = new SortedDictionary<long, (double[] Features, SortedDictionary<int, double> Terms)>();
        for (var function = 0; function < problems.Length; function++)
        {
            foreach (var change in problems[function].Changes)
            {
                for (var i = 0; i < change.Rows.Length; i++)
                {
                    if (!vectors.TryGetValue(change.Rows[i], out var vector))
                        vector = vectors[change.Rows[i]] = (change.Features[i], []);
                    vector.Terms[function] = change.Coefficients[i];
                }
            }
        }
        var rows = new List<long>();
        var features = new List<double[]>();
        var terms = new List<SupportTerm[]>();
        foreach (var (row, vector) in vectors)
        {
            SupportTerm[] used = [.. vector.Terms.Where(term => term.Value != 0).Select(term => new SupportTerm(term.Key, term.Value))];
            if (used.Length == 0)
                continue;
            rows.Add(row);
            features.Add(vector.Features);
            terms.Add(used);
        }
        return new SupportFunctions(kernel, [.. rows], [.. features], [.. terms], intercepts);
    }

    /// <summary>For each function its value for every row.</summary>
    public double[][] Compute(FeatureBlock block)
    {
        if (Vectors.Length > 0 && block.Columns.Length != Vectors[0].Length)
        {
            throw new ArgumentException(
                $"The model was trained on {Vectors[0].Length} columns; these rows have {block.Columns.Length}.", nameof(block));
        }
        TableRange.Of(block).CheckFeatures();

        var results = Intercepts.Select(_ => new double[block.Rows]).ToArray();
        var rows = new KernelRows(block.Columns.Length, block.Rows, (row, feature) => block.Columns[feature][row]);
        var sums = new double[Intercepts.Length * KernelRows.Lanes];
        Span<double> tile = stackalloc double[Kernel.Tile];
        for (var group = 0; group < rows.Groups; group++)
        {
            Array.Clear(sums);
            for (var vector = 0; vector < Vectors.Length; vector++)
            {
                var place = vector % KernelPoints.Lanes;
                if (place == 0)
                    Kernel.Compute(rows, group, _points, vector / KernelPoints.Lanes, tile);
                ref var kernels = ref MemoryMarshal.GetReference(tile[(place * KernelRows.Lanes)..]);
                var (first, last) = (Vector512.LoadUnsafe(ref kernels), Vector512.LoadUnsafe(ref kernels, 8));
                foreach (var term in Terms[vector])
                {
                    ref var sum = ref sums[term.Function * KernelRows.Lanes];
                    var coefficient = Vector512.Create(term.Coefficient);
                    Vector512.FusedMultiplyAdd(coefficient, first, Vector512.LoadUnsafe(ref sum)).StoreUnsafe(ref sum);
                    Vector512.FusedMultiplyAdd(coefficient, last, Vector512.LoadUnsafe(ref sum, 8)).StoreUnsafe(ref sum, 8);
                }
            }
            var start = group * KernelRows.Lanes;
            for (var function = 0; function < results.Length; function++)
            {
                for (var row = start; row < Math.Min(start + KernelRows.Lanes, block.Rows); row++)
                    results[function][row] = sums[function * KernelRows.Lanes + row - start] + Intercepts[function];
            }
        }
        return results;
    }
}

/// <summary>The coefficient of a support vector in one of several functions.</summary>
internal readonly record struct SupportTerm(int Function, double Coefficient);
