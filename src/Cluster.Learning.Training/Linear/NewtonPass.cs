namespace Cluster.Learning.Training;

/// <summary>
/// One pass of Newton's method: the first and second derivatives of all losses at a trial point.
/// </summary>
/// <remarks>
/// The gradient decides the answer and is summed from 41 bits of each value. The curvature only decides the way there, and 20 bits do.
/// Where the method slows down, both get more.
/// </remarks>
/// <param name="Problem">What is minimised.</param>
/// <param name="Point">The last accepted point: for each function the coefficients of the scaled columns and the intercept.</param>
/// <param name="Step">Where the method goes from there.</param>
/// <param name="Fraction">The part of the step that this pass tries.</param>
/// <param name="Slope">How the sum of the losses falls along the step at its start.</param>
/// <param name="Size">The largest change of a coefficient by the whole step, beside the largest coefficient.</param>
/// <param name="Precision">The number of slices for the curvature, and the least for the gradient.</param>
/// <param name="Sample">
/// One group of rows in this many is used: more than 1 only on the way to a good start for the pass over all rows.
/// </param>
/// <param name="Number">Passes of Newton's method before this one.</param>
internal sealed record NewtonPass(
    LinearProblem Problem, double[] Point, double[] Step, double Fraction, double Slope, double Size, int Precision, int Sample, int Number)
        : Pass<LinearClassifier, TableSums>
{
    private const int MostPasses = 500;
    private const int SampledGroups = 16;
    private const int MostSampledPasses = 20;

    /// <inheritdoc/>
    public override double? Distance => double.IsFinite(Size) ? Size : null;

    // A change of the sum of the losses that a double beside the number of rows does not show.
    private double Negligible => Math.ScaleB(Problem.Rows, -60);

    /// <summary>The pass that starts with all coefficients at zero.</summary>
    public static NewtonPass First(LinearProblem problem)
    {
        var zero = new double[problem.Functions * problem.Width];
        return new NewtonPass(problem, zero, zero, 1, 0, double.PositiveInfinity, 1, SampleFor(problem.Rows, zero.Length), 0);
    }

    /// <summary>
    /// A sixteenth of a long table leads near the optimum at a sixteenth of the time, if it has many rows for each coefficient.
    /// </summary>
    public static int SampleFor(long rows, int coefficients) => rows / SampledGroups >= 4096 + 50L * coefficients ? SampledGroups : 1;

    /// <inheritdoc/>
    protected override TableSums ComputeBlock(FeatureBlock block)
    {
        var trial = Trial();
        var (columns, functions, width) = (Problem.Columns, Problem.Functions, Problem.Width);
        var derivatives = new LossDerivatives(Problem.Loss, functions);
        var pairs = LossDerivatives.Pairs(Problem.Loss, functions);

        // A last column of ones gives the derivatives by the intercepts.
        var scaled = columns.Select(_ => new double[SlicedColumns.Rows]).Append([.. Enumerable.Repeat(1.0, SlicedColumns.Rows)]).ToArray();
        var formats = ChooseFormats(trial);
        var first = new SlicedColumns([.. Enumerable.Repeat(formats.First, functions)]);
        var features = new SlicedColumns(formats.Features);
        var gradient = new ProductSums(first, features);
        var weighted = new SlicedColumns(formats.Weighted);
        var curvature = pairs.Select(_ => new ProductSums(weighted, weighted)).ToArray();
        var places = Places();
        var classes = new int[SlicedColumns.Rows];
        foreach (var (start, rows) in block.Groups(Sample))
        {
            for (var row = 0; row < rows; row++)
                classes[row] = places[(int)block.Target[start + row]];
            foreach (var values in derivatives.Values)
                values.AsSpan(0, rows).Clear();
            for (var column = 0; column < width; column++)
            {
                if (column < columns.Length)
                    Lanes.Shift(block.Columns[column].AsSpan(start, rows), columns[column].Centre, columns[column].Factor, scaled[column]);
                for (var function = 0; function < functions; function++)
                    Lanes.AddScaled(scaled[column], trial[function * width + column], derivatives.Values[function].AsSpan(0, rows));
            }
            derivatives.Compute(classes.AsSpan(0, rows));

            for (var function = 0; function < functions; function++)
                first.Set(function, derivatives.First[function].AsSpan(0, rows));
            for (var column = 0; column < width; column++)
                features.Set(column, scaled[column].AsSpan(0, rows));
            gradient.Add();
            for (var pair = 0; pair < pairs.Length; pair++)
            {
                for (var column = 0; column < width; column++)
                    weighted.Set(column, scaled[column].AsSpan(0, rows), derivatives.SecondRoots[pair]);
                curvature[pair].Add();
            }
        }
        return new TableSums([.. gradient.ToArray(), .. curvature.SelectMany(sums => sums.ToArray())]);
    }

    /// <inheritdoc/>
    protected override TrainingStep<LinearClassifier> Next(TableSums merged)
    {
        var trial = Trial();
        var (gradient, curvature) = Derivatives(merged, trial);

        // The sum of the losses is convex. Where it clearly rises again along the step, the lowest point lies before the trial point.
        var slope = Product(gradient, Step);
        if (Size > 1e-6 && -Slope > Negligible && slope > -Slope / 4)
        {
            return Sample > 1 && Number >= MostSampledPasses
                ? (this with { Fraction = 0 }).WithAllRows()
                : this with { Fraction = Fraction * Math.Max(0.1, Slope / (Slope - slope)), Number = CountPass() };
        }

        var step = curvature.Solve(gradient);
        for (var i = 0; i < step.Length; i++)
            step[i] = -step[i];
        var size = step.Max(Math.Abs) / Math.Max(1, trial.Max(Math.Abs));
        var next =
            this with { Point = trial, Step = step, Fraction = 1, Slope = Product(gradient, step), Size = size, Number = CountPass() };
        var isFlat = size < 0.01 || -next.Slope <= Negligible;
        // The optimum of a sample is off by more than a hundredth anyway.
        if (Sample > 1)
            return isFlat || Number >= MostSampledPasses ? next.WithAllRows() : next;

        // What is missing after this step is smaller by as much as this step is smaller than the last.
        var missing = double.IsFinite(Size) ? size * Math.Min(1, size / Size) : size;
        var isSlow = isFlat && size > Size / 4;
        // Steps that no longer shrink are rounding, if they are tiny or if more bits did not help.
        if (missing <= 1e-13 || (isSlow && (size < 1e-11 || (Precision == 3 && (size < 1e-9 || -next.Slope <= Negligible)))))
            return new Trained<LinearClassifier>(Problem.ToModel(next.Trial()));
        return isSlow ? next with { Precision = Math.Min(3, Precision + 1) } : next;
    }

    private static SliceFormat Format(double bound, int slices) => SliceFormat.For(ColumnRange.Within(bound), slices);

    private NewtonPass WithAllRows() =>
        this with { Point = Trial(), Step = new double[Step.Length], Fraction = 1, Slope = 0, Size = double.PositiveInfinity, Sample = 1 };

    // How the first derivatives by the functions, the features and the features times roots of second derivatives are cut.
    private (SliceFormat First, SliceFormat[] Features, SliceFormat[] Weighted) ChooseFormats(double[] trial)
    {
        var bounds = Problem.Columns.Select(column => column.Bound).Append(1).ToArray();
        var largest = 0.0;
        for (var start = 0; start < trial.Length; start += bounds.Length)
        {
            var sum = 0.0;
            for (var i = 0; i < bounds.Length; i++)
                sum += Math.Abs(trial[start + i]) * bounds[i];
            largest = Math.Max(largest, sum);
        }

        var isWide = Problem.Loss == ClassifierLoss.SquaredHinge;
        return (
            Format(LossDerivatives.LargestFirst(Problem.Loss, largest), isWide ? 3 : Math.Max(2, Precision)),
            // Of a column whose largest value lies far out, the others need more bits.
            [.. bounds.Select(bound => Format(bound, bound > 64 ? 3 : Math.Max(2, Precision)))],
            [.. bounds.Select(bound => Format(bound * LossDerivatives.LargestSecondRoot(Problem.Loss), Precision))]);
    }

    private static double Product(double[] left, double[] right)
    {
        var sum = 0.0;
        for (var i = 0; i < left.Length; i++)
            sum += left[i] * right[i];
        return sum;
    }

    private double[] Trial()
    {
        var trial = new double[Point.Length];
        for (var i = 0; i < trial.Length; i++)
            trial[i] = Point[i] + Fraction * Step[i];
        return trial;
    }

    private int CountPass() => Number < MostPasses
        ? Number + 1
        : throw new InvalidOperationException(
            $"The training did not reach the optimum within {MostPasses} passes. "
            + $"Use a smaller C, or leave out columns that nearly depend on others.");

    // For each class number its place among the classes that occur.
    private int[] Places()
    {
        var places = new int[Problem.Classes[^1] + 1];
        for (var i = 0; i < Problem.Classes.Length; i++)
            places[Problem.Classes[i]] = i;
        return places;
    }

    private (double[] Gradient, SymmetricMatrix Curvature) Derivatives(TableSums merged, double[] trial)
    {
        var width = Problem.Width;
        var formats = ChooseFormats(trial);
        var gradient = new double[trial.Length];
        for (var i = 0; i < gradient.Length; i++)
            gradient[i] = merged.Sums[i].ToDouble(formats.First.Unit + formats.Features[i % width].Unit);

        var curvature = new SymmetricMatrix(trial.Length);
        var next = gradient.Length;
        foreach (var (one, other) in LossDerivatives.Pairs(Problem.Loss, Problem.Functions))
        {
            for (var i = 0; i < width; i++)
            {
                for (var j = i; j < width; j++)
                {
                    var value = merged.Sums[next++].ToDouble(formats.Weighted[i].Unit + formats.Weighted[j].Unit);
                    if (one != other)
                        value = -value;
                    curvature[one * width + i, other * width + j] = value;
                    if (one != other)
                        curvature[one * width + j, other * width + i] = value;
                }
            }
        }
        Problem.AddPenalty(trial, gradient, curvature, 1.0 / Sample);
        return (gradient, curvature);
    }
}
