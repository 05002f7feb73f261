namespace Cluster.Learning.Training;

/// <summary>
/// One pass of Newton's method: the first and second derivatives of all losses at a trial point.
/// </summary>
/// <remarks>
/// The gradient determines the result and is summed from 41 bits of each value. The Hessian only affects the path, so 20 bits are enough.
/// Both get more bits if convergence slows.
/// </remarks>
/// <param name="Problem">The objective to minimize.</param>
/// <param name="Point">The last accepted point: for each function the coefficients of the scaled columns and the intercept.</param>
/// <param name="Step">The full Newton step from that point.</param>
/// <param name="Fraction">The fraction of the step that this pass tries.</param>
/// <param name="Slope">The directional derivative of the objective at the start of the step.</param>
/// <param name="Size">The largest change to a coefficient in the full step, relative to the largest coefficient.</param>
/// <param name="Precision">The number of slices for the Hessian, and the minimum for the gradient.</param>
/// <param name="Sample">
/// One group of rows in this many is used. Greater than 1 only while finding a starting point for the passes over all rows.
/// </param>
/// <param name="Number">Passes of Newton's method before this one.</param>
internal sealed record NewtonPass(
    LinearProblem Problem, double[] Point, double[] Step, double Fraction, double Slope, double Size, int Precision, int Sample, int Number)
        : Pass<LinearClassifier, TableSums>
{
    private const int MaxPasses = 500;
    private const int SampledGroups = 16;
    private const int MaxSampledPasses = 20;
    private const int MaxRoughPasses = 30;

    /// <inheritdoc/>
    public override double? Distance => double.IsFinite(Size) ? Size : null;

    // A change in the total loss that is below double precision, relative to the total weight.
    private double Negligible => Math.ScaleB(Problem.Weight, -60);

    /// <summary>The pass that starts at a point.</summary>
    public static NewtonPass From(LinearProblem problem, double[] point, int sample) =>
        new(problem, point, new double[point.Length], 1, 0, double.PositiveInfinity, 1, sample, 0);

    /// <summary>With many rows per coefficient, a sixteenth of the table gets close to the optimum in a sixteenth of the time.</summary>
    public static int SampleFor(long rows, int coefficients) => rows / SampledGroups >= 4096 + 50L * coefficients ? SampledGroups : 1;

    /// <inheritdoc/>
    protected override TableSums ComputeBlock(FeatureBlock block)
    {
        block = WeightedRange.CountedRows(block);
        var trial = Trial();
        var (columns, functions, width) = (Problem.Columns, Problem.Functions, Problem.Width);
        var derivatives = new LossDerivatives(Problem, SlicedColumns.Rows, withSecond: true);

        // A final column of ones gives the derivatives with respect to the intercepts.
        var scaled = columns.Select(_ => new double[SlicedColumns.Rows]).Append([.. Enumerable.Repeat(1.0, SlicedColumns.Rows)]).ToArray();
        var formats = ChooseFormats(trial);
        var first = new SlicedColumns([.. Enumerable.Repeat(formats.First, functions)]);
        var features = new SlicedColumns(formats.Features);
        var gradient = new ProductSums(first, features);
        var curvature = new CurvatureSums(Problem, Precision);
        foreach (var (start, rows) in block.Groups(Sample))
        {
            foreach (var values in derivatives.Values)
                values.AsSpan(0, rows).Clear();
            for (var column = 0; column < width; column++)
            {
                if (column < columns.Length)
                    Lanes.Shift(block.Columns[column].AsSpan(start, rows), columns[column].Centre, columns[column].Factor, scaled[column]);
                for (var function = 0; function < functions; function++)
                    Lanes.AddScaled(scaled[column], trial[function * width + column], derivatives.Values[function].AsSpan(0, rows));
            }
            derivatives.Compute(block, start, rows);

            for (var function = 0; function < functions; function++)
                first.Set(function, derivatives.First[function].AsSpan(0, rows));
            for (var column = 0; column < width; column++)
                features.Set(column, scaled[column].AsSpan(0, rows));
            gradient.Add();
            curvature.Add(block, start, rows, derivatives.SecondRoots);
        }
        return new TableSums([.. gradient.ToArray(), .. curvature.ToArray()]);
    }

    /// <inheritdoc/>
    protected override TrainingStep<LinearClassifier> Next(TableSums merged)
    {
        var trial = Trial();
        var (gradient, curvature) = Derivatives(merged, trial);

        // The objective is convex. If it is clearly rising at the trial point, the step has overshot the minimum.
        var slope = Product(gradient, Step);
        if (Size > 1e-6 && -Slope > Negligible && slope > -Slope / 4)
        {
            var shorter = Fraction * Math.Max(0.1, Slope / (Slope - slope));
            // A step that ends before a row reaches its margin would be repeated. The curvature here leads to just after that point.
            if (Problem.Loss == ClassifierLoss.SquaredHinge && Fraction - slope / curvature.Along(Step) is var lowest && lowest < Fraction)
                shorter = lowest > 0 ? lowest : shorter;
            return Sample > 1 && Number >= MaxSampledPasses
                ? (this with { Fraction = 0 }).WithAllRows()
                : Following() with { Fraction = shorter };
        }

        var step = curvature.Factorise().Solve(gradient);
        for (var i = 0; i < step.Length; i++)
            step[i] = -step[i];
        var size = step.Max(Math.Abs) / Math.Max(1, trial.Max(Math.Abs));
        var next = Following() with { Point = trial, Step = step, Fraction = 1, Slope = Product(gradient, step), Size = size };
        var isFlat = size < 0.01 || -next.Slope <= Negligible;
        // The optimum of a sample is off by more than a hundredth anyway.
        if (Sample > 1)
            return isFlat || Number >= MaxSampledPasses ? next.WithAllRows() : next;

        // Estimate the error after this step, assuming that steps keep shrinking at the same rate.
        var missing = double.IsFinite(Size) ? size * Math.Min(1, size / Size) : size;
        var isSlow = isFlat && size > Size / 4;
        // Steps that stop shrinking are rounding noise if they are tiny or if more precision did not help.
        var hasUsedAllPrecision = Precision == 3 && (size < 1e-9 || -next.Slope <= Negligible);
        var isNoise = isSlow && (size < 1e-11 || hasUsedAllPrecision);
        if (missing <= 1e-13 || isNoise)
            return new Trained<LinearClassifier>(Problem.ToModel(next.Trial()));
        return isSlow ? next with { Precision = Math.Min(3, Precision + 1) } : next;
    }

    private static SliceFormat Format(double bound, int slices) => SliceFormat.For(ColumnRange.Within(bound), slices);

    private NewtonPass WithAllRows() =>
        this with { Point = Trial(), Step = new double[Step.Length], Fraction = 1, Slope = 0, Size = double.PositiveInfinity, Sample = 1 };

    // The slice formats of the first derivatives and of the features.
    private (SliceFormat First, SliceFormat[] Features) ChooseFormats(double[] trial)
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
            // A column with an outlier needs more bits for its other values.
            [.. bounds.Select(bound => Format(bound, bound > 64 ? 3 : Math.Max(2, Precision)))]);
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

    // Switches to full precision after many passes: an outlier leaves few bits for a column's other values, making steps inaccurate.
    private NewtonPass Following() => Number < MaxPasses
        ? this with { Number = Number + 1, Precision = Number < MaxRoughPasses ? Precision : 3 }
        : throw new InvalidOperationException(
            $"The training did not reach the optimum within {MaxPasses} passes. "
            + "Use a smaller C, remove extreme outliers, or leave out columns that nearly depend on others.");

    private (double[] Gradient, SymmetricMatrix Curvature) Derivatives(TableSums merged, double[] trial)
    {
        var width = Problem.Width;
        var formats = ChooseFormats(trial);
        var gradient = new double[trial.Length];
        for (var i = 0; i < gradient.Length; i++)
            gradient[i] = merged.Sums[i].ToDouble(formats.First.Unit + formats.Features[i % width].Unit);

        var curvature = CurvatureSums.Read(Problem, Precision, merged.Sums.AsSpan(gradient.Length));
        Problem.AddPenalty(trial, gradient, curvature, 1.0 / Sample);
        return (gradient, curvature);
    }
}
