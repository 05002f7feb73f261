using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Sums the losses and their first derivatives at one point, each product rounded to a <see cref="ProductGrid"/>.</summary>
/// <param name="Problem">The objective to minimize.</param>
/// <param name="Dense">For each function, the coefficients of the centered columns, zero-padded to full tiles, and the intercept.</param>
/// <param name="Sparse">For each sparse feature, its coefficient in each function.</param>
/// <param name="Bound">The largest derivative of a row that the grids allow. If a row exceeds it, the sums are meaningless.</param>
/// <param name="Sample">One group of rows in this many is used.</param>
internal sealed record LossGradient(LinearProblem Problem, double[][] Dense, double[] Sparse, double Bound, int Sample)
{
    // Long enough for the CPU to prefetch within each column.
    private const int Group = 1024;

    /// <summary>The cap on a row's loss. It is high enough to reject the point.</summary>
    public double Ceiling { get; init; } = 4 * Problem.Weight * Problem.Functions;

    /// <summary>Whether second derivatives are summed too, from one slice.</summary>
    public bool WithCurvature { get; init; }

    public ProductGrid LossGrid => ProductGrid.For(Ceiling, Group);

    private ProductGrid SparseGrid => ProductGrid.For(Bound * Problem.Columns[^1].Bound, Problem.Rows);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static LossGradient At(LinearProblem problem, double[] point, double bound, int sample)
    {
        var (columns, functions, first) = (problem.Columns, problem.Functions, problem.DenseWidth);
        var (dense, sparse) = (new double[functions][], new double[problem.SparseWidth * functions]);
        for (var function = 0; function < functions; function++)
        {
            var scaled = point.AsSpan(function * problem.Width, problem.Width);
            dense[function] = new double[((first + ColumnTile.Width - 1) & -ColumnTile.Width) + 1];
            for (var i = 0; i < first; i++)
                dense[function][i] = scaled[i] * columns[i].Factor;

            // Centering would destroy sparsity, so the centers are folded into the intercept.
            var intercept = scaled[^1];
            for (var i = first; i < columns.Length; i++)
            {
                sparse[(i - first) * functions + function] = scaled[i];
                intercept -= scaled[i] * columns[i].Centre;
            }
            dense[function][^1] = intercept;
        }
        return new LossGradient(problem, dense, sparse, bound, sample);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public GradientSums Compute(FeatureBlock block)
    {
        const int width = ColumnTile.Width;
        var (functions, grids, largest, loss) = (Dense.Length, Grids(), 0.0, Int128.Zero);
        var tiles = new ColumnTile[Dense[0].Length / width];
        for (var tile = 0; tile < tiles.Length; tile++)
            tiles[tile] = new ColumnTile(block.Columns, Problem.Columns, grids, tile * width);
        var sums = Array.ConvertAll(Dense, function => new Int128[function.Length]);
        var losses = new LossDerivatives(Problem, Math.Min(Group, block.Rows), WithCurvature);
        var curvature = WithCurvature ? new CurvatureSums(Problem, 1) : null;
        var byRow = new double[block.Sparse is null ? 0 : block.Rows * functions];
        var isSimple = Sample <= 1 && !WithCurvature && functions <= 1;
        foreach (var (start, rows) in isSimple ? block.Groups(size: Group) : block.Groups(Sample))
        {
            for (var k = 0; k < functions; k++)
                losses.Values[k].AsSpan(0, rows).Fill(Dense[k][^1]);
            for (var tile = 0; tile < tiles.Length; tile++)
                tiles[tile].Combine(start, rows, Dense, tile * width, losses.Values, tiles[Math.Min(tile + 1, tiles.Length - 1)]);
            for (var row = 0; row < rows && block.Sparse is { } sparse; row++)
                AddSparse(sparse.IndicesOf(start + row), sparse.ValuesOf(start + row), losses.Values, row);
            losses.Compute(block, start, rows);
            loss += LossGrid.Sum(losses.Losses.AsSpan(0, rows), Ceiling);

            // Backwards, since the last columns are still in the processor's cache.
            for (var tile = tiles.Length - 1; tile >= 0; tile--)
                tiles[tile].AddProducts(start, rows, losses.First, sums, tile * width, tiles[Math.Max(tile - 1, 0)]);
            for (var k = 0; k < functions; k++)
            {
                var first = losses.First[k].AsSpan(0, rows);
                largest = Math.Max(largest, Lanes.Largest(first));
                sums[k][^1] += grids[^1].Sum(first, Bound);
                for (var row = 0; row < rows && byRow.Length > 0; row++)
                    byRow[(start + row) * functions + k] = first[row];
            }
            curvature?.Add(block, start, rows, losses.SecondRoots);
        }
        var terms = block.Sparse is null ? null : SparseSums.Of(block.Sparse, byRow, functions, SparseGrid);
        return new GradientSums(sums, terms, new TableSums(curvature?.ToArray() ?? []), loss, largest);
    }

    /// <summary>The gradient with respect to the scaled coefficients, from the sums of all blocks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public double[] Read(GradientSums merged)
    {
        var (columns, first, grids) = (Problem.Columns, Problem.DenseWidth, Grids());
        var (sparse, unit) = (merged.Sparse?.Expand().Sums ?? [], SparseGrid.Unit);
        var gradient = new double[Problem.Coefficients];
        for (var function = 0; function < Dense.Length; function++)
        {
            var part = gradient.AsSpan(function * Problem.Width, Problem.Width);
            part[^1] = (double)merged.Dense[function][^1] * grids[^1].Unit;
            for (var i = 0; i < first; i++)
                part[i] = (double)merged.Dense[function][i] * grids[i].Unit * columns[i].Factor;
            for (var i = first; i < columns.Length; i++)
                part[i] = sparse[(i - first) * Dense.Length + function] * unit - columns[i].Centre * part[^1];
        }
        return gradient;
    }

    // The grids of the dense columns, followed by the intercept's.
    private ProductGrid[] Grids() =>
    [
        .. Problem.Columns.Take(Problem.DenseWidth).Select(column => ProductGrid.For(Bound * column.Bound / column.Factor, Group)),
        ProductGrid.For(Bound, Group),
    ];

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void AddSparse(ReadOnlySpan<int> indices, ReadOnlySpan<double> values, double[][] functions, int row)
    {
        var coefficients = Sparse;
        for (var k = 0; k < functions.Length; k++)
        {
            var sum = 0.0;
            for (var i = 0; i < indices.Length; i++)
                sum += values[i] * coefficients[indices[i] * functions.Length + k];
            functions[k][row] += sum;
        }
    }
}

/// <summary>The sums of a <see cref="LossGradient"/>, laid out like its coefficients, and the largest derivative of a row.</summary>
internal sealed record GradientSums(Int128[][] Dense, SparseSums? Sparse, TableSums Curvature, Int128 Loss, double Largest) : Partial
{
    public override Partial Merge(Partial other)
    {
        var more = (GradientSums)other;
        foreach (var (sums, added) in Dense.Zip(more.Dense))
        {
            for (var i = 0; i < sums.Length; i++)
                sums[i] += added[i];
        }
        return new GradientSums(
            Dense, Sparse?.Add(more.Sparse!), (TableSums)Curvature.Merge(more.Curvature),
            Loss + more.Loss, Math.Max(Largest, more.Largest));
    }
}
