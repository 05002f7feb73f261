namespace Cluster.Learning.Training;

/// <summary>One pass of L-BFGS, which needs only first derivatives.</summary>
/// <remarks>
/// A wide problem uses only these passes. Other problems approach the optimum on a sample and then on all rows, compute the Hessian there,
/// and use it to finish in a few passes. If convergence is slow, <see cref="NewtonPass"/> takes over.
/// </remarks>
/// <param name="Losses">The losses at the trial point.</param>
/// <param name="Search">The line search state, which only the driver needs.</param>
/// <param name="Number">Passes over the same rows before this one.</param>
internal sealed record QuasiNewtonPass(LossGradient Losses, QuasiNewtonPass.Line? Search, int Number) : Pass<LinearClassifier, GradientSums>
{
    private const int MaxPasses = 1000;
    private const double WideTolerance = 1e-7;

    /// <summary>Scikit-learn's <c>tol</c>. It applies to the scaled columns here, so the result does not depend on their units.</summary>
    private const double GradientTolerance = 1e-4;

    /// <inheritdoc/>
    public override double? Distance => double.IsFinite(Search!.Size) ? Search.Size : null;

    /// <inheritdoc/>
    public override Pass<LinearClassifier> ForSilos => this with { Search = null };

    /// <inheritdoc/>
    public override StepNote Note => Problem switch
    {
        { IsWide: false } => StepNote.Append,
        { Coefficients: <= 50_000 } => StepNote.Replace,
        _ => Number % 10 == 0 ? StepNote.Replace : StepNote.Skip,
    };

    private LinearProblem Problem => Losses.Problem;

    /// <summary>The pass that starts at a point.</summary>
    public static QuasiNewtonPass From(LinearProblem problem, double[] point, CurvatureEstimate curvature, int sample)
    {
        var bound = problem.Loss == ClassifierLoss.SquaredHinge ? 32 : 1;
        var (losses, zero) = (LossGradient.At(problem, point, bound, sample), new double[point.Length]);
        return new QuasiNewtonPass(losses, new Line(point, losses.Ceiling, zero, zero, double.PositiveInfinity, curvature), 0);
    }

    /// <inheritdoc/>
    protected override GradientSums ComputeBlock(FeatureBlock block) => Losses.Compute(WeightedRange.CountedRows(block));

    /// <inheritdoc/>
    protected override TrainingStep<LinearClassifier> Next(GradientSums merged)
    {
        var line = Search!;
        // The grids were too narrow for these derivatives, or far too coarse.
        if (!(merged.Largest <= Losses.Bound) || (merged.Largest > 0 && merged.Largest < Losses.Bound / 1e4))
            return Try(line, merged.Largest);
        var (trial, gradient) = (line.Trial(), Losses.Read(merged));
        var loss = (double)merged.Loss * Losses.LossGrid.Unit + Problem.AddPenalty(trial, gradient, 1.0 / Losses.Sample);
        Problem.Balance(gradient);

        // The objective is convex. If it is clearly rising at the trial point, the step has overshot the minimum.
        var (before, after) = (Lanes.Dot(line.Gradient, line.Step), Lanes.Dot(gradient, line.Step));
        var hasPassedMinimum = before < 0 && after > 0;
        if (hasPassedMinimum && (after > -0.9 * before || loss > line.Loss * (1 + 1e-9)))
        {
            var shorter = new double[trial.Length];
            Lanes.AddScaled(line.Step, Math.Clamp(before / (before - after), 0.1, 0.5), shorter);
            return Try(line with { Step = shorter }, Math.Min(Losses.Bound, 8 * merged.Largest));
        }

        // With a rare class or a weak penalty, the gradient is small long before the optimum. So is the loss.
        if (Problem is { IsWide: true, SparseWidth: 0, Loss: not ClassifierLoss.SquaredHinge }
            && Lanes.Largest(gradient) <= GradientTolerance * Math.Min(Problem.Weight, 10 * loss))
        {
            return new Trained<LinearClassifier>(Problem.ToModel(trial));
        }

        line = LineFrom(trial, loss, gradient, merged.Curvature);
        var isLast = Problem.IsWide || line.Curvature.Factor is not null;
        var bound = merged.Largest > 0 ? 8 * merged.Largest : Losses.Bound;
        if (!(line.Size <= (Problem.IsWide ? WideTolerance : isLast ? 1e-9 : 0.03)))
            return Try(line, bound);
        if (isLast)
            return new Trained<LinearClassifier>(Problem.ToModel(line.Trial()));
        if (Losses.Sample > 1)
            return From(Problem, line.Trial(), line.Curvature.ForAllRows(Losses.Sample), 1);
        return new QuasiNewtonPass(LossesAt(line, bound) with { WithCurvature = true }, line, Number + 1);
    }

    private Line LineFrom(double[] point, double loss, double[] gradient, TableSums second)
    {
        CurvatureEstimate curvature;
        if (Losses.WithCurvature)
        {
            var matrix = CurvatureSums.Read(Problem, 1, second.Sums);
            Problem.AddPenalty(point, new double[point.Length], matrix, 1);
            curvature = new CurvatureEstimate([], matrix.Factorise(), []);
        }
        else
        {
            double[] change = [.. gradient];
            Lanes.AddScaled(Search!.Gradient, -1, change);
            curvature = Search.Curvature.After(Search.Step, change);
        }

        var step = curvature.StepFor(gradient);
        if (!(Lanes.Dot(step, gradient) < 0))
        {
            // Rounding has spoiled the estimate.
            curvature = curvature with { Steps = [] };
            step = curvature.StepFor(gradient);
        }
        Problem.Balance(step);

        // A poor estimate gives short steps even far from the optimum, so check the gradient too.
        var size = Math.Max(Lanes.Largest(step), Losses.Sample * Lanes.Largest(curvature.Divide(gradient)));
        size /= Math.Max(1, Lanes.Largest(point));

        // With a weak penalty, every separating plane has a tiny gradient. The gradient must also be small relative to the loss.
        if (Problem.IsWide && size <= WideTolerance)
            size = Math.Max(size, 1e-3 * gradient.Zip(point, (slope, value) => Math.Abs(slope * value)).Sum() / loss);
        return new Line(point, loss, gradient, step, size, curvature);
    }

    private LossGradient LossesAt(Line line, double bound) =>
        LossGradient.At(Problem, line.Trial(), bound, Losses.Sample) with { Ceiling = 2 * line.Loss };

    private TrainingStep<LinearClassifier> Try(Line line, double bound)
    {
        // Newton's method is cheaper than many of these passes, or than summing second derivatives at rejected points.
        var isWasted = Losses.WithCurvature && line.Curvature.Factor is null;
        if (isWasted || (!Problem.IsWide && Number >= Math.Clamp(Problem.Coefficients / 3, 20, 60)))
        {
            // Newton's method starts from zero. Where L-BFGS stopped, many rows may have no curvature, so steps would be far too long.
            var sample = Math.Min(Losses.Sample, NewtonPass.SampleFor(Problem.Rows, Problem.Coefficients));
            return NewtonPass.From(Problem, new double[Problem.Coefficients], sample);
        }
        if (Number < MaxPasses)
            return new QuasiNewtonPass(LossesAt(line, bound), line, Number + 1);
        return new Trained<LinearClassifier>(Problem.ToModel(line.Point) with
        {
            Warning = $"The training stopped after {MaxPasses} rounds, before it reached the optimum. "
                + "Use a smaller C or a StandardScaler, or leave out columns that nearly depend on others.",
        });
    }

    /// <summary>The line along which the method searches.</summary>
    /// <param name="Point">The last accepted point.</param>
    /// <param name="Loss">The sum of the losses and the penalty there.</param>
    /// <param name="Gradient">The gradient there.</param>
    /// <param name="Step">The step from there to the trial point.</param>
    /// <param name="Size">The estimated distance from the accepted point to the optimum, relative to the largest coefficient.</param>
    /// <param name="Curvature">The current estimate of the Hessian.</param>
    internal sealed record Line(double[] Point, double Loss, double[] Gradient, double[] Step, double Size, CurvatureEstimate Curvature)
    {
        public double[] Trial()
        {
            double[] trial = [.. Point];
            Lanes.AddScaled(Step, 1, trial);
            return trial;
        }
    }
}
