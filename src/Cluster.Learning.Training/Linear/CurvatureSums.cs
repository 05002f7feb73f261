using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>The exact sums of the losses' second derivatives with respect to the scaled coefficients.</summary>
internal sealed class CurvatureSums
{
    private readonly double[] _scaled = new double[SlicedColumns.Rows];
    private readonly ColumnScale[] _columns;
    private readonly SlicedColumns _weighted;
    private readonly ProductSums[] _pairs;

    public CurvatureSums(LinearProblem problem, int slices)
    {
        (_columns, _weighted) = (problem.Columns, new SlicedColumns(Formats(problem, slices)));
        _pairs = [.. LossDerivatives.Pairs(problem.Loss, problem.Functions).Select(_ => new ProductSums(_weighted, _weighted))];
    }

    /// <summary>The second derivatives, from the merged sums of all blocks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static SymmetricMatrix Read(LinearProblem problem, int slices, ReadOnlySpan<ExactSum> sums)
    {
        var (formats, width, next) = (Formats(problem, slices), problem.Width, 0);
        var curvature = new SymmetricMatrix(problem.Coefficients);
        foreach (var (one, other) in LossDerivatives.Pairs(problem.Loss, problem.Functions))
        {
            for (var i = 0; i < width; i++)
            {
                for (var j = i; j < width; j++)
                {
                    var value = sums[next++].ToDouble(formats[i].Unit + formats[j].Unit);
                    curvature[one * width + i, other * width + j] = one == other ? value : -value;
                    if (one != other)
                        curvature[one * width + j, other * width + i] = -value;
                }
            }
        }
        return curvature;
    }

    /// <summary>Adds a group of rows, given their <see cref="LossDerivatives.SecondRoots"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Add(FeatureBlock block, int start, int rows, double[][] roots)
    {
        for (var pair = 0; pair < _pairs.Length; pair++)
        {
            for (var i = 0; i < _columns.Length; i++)
            {
                Lanes.Shift(block.Columns[i].AsSpan(start, rows), _columns[i].Centre, _columns[i].Factor, _scaled);
                _weighted.Set(i, _scaled.AsSpan(0, rows), roots[pair]);
            }
            _weighted.Set(_columns.Length, roots[pair].AsSpan(0, rows));
            _pairs[pair].Add();
        }
    }

    public ExactSum[] ToArray() => [.. _pairs.SelectMany(sums => sums.ToArray())];

    private static SliceFormat[] Formats(LinearProblem problem, int slices) =>
    [
        .. problem.Columns.Select(column => column.Bound).Append(1)
            .Select(bound => SliceFormat.For(ColumnRange.Within(bound * LossDerivatives.LargestSecondRoot(problem.Loss)), slices)),
    ];
}
