namespace Cluster.Learning.Training;

/// <summary>Logistic regression with the penalty, defaults and answers of scikit-learn's <c>LogisticRegression</c>.</summary>
/// <remarks>
/// The coefficients are those of the optimum; scikit-learn's default solver stops up to a thousandth before it. The target holds class
/// numbers. See <see cref="ClassifierTraining"/> for the method and its limits.
/// </remarks>
internal sealed record LogisticRegressionTrainer
{
    /// <summary>How little the squares of the coefficients count beside the losses. Smaller values give smaller coefficients.</summary>
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept, which has no penalty.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() => new ClassifierTraining(ClassifierLoss.Softmax, C, FitIntercept).Start();
}

/// <summary>
/// A linear support vector classifier with the loss (squared hinge), penalty and defaults of scikit-learn's <c>LinearSVC</c>.
/// </summary>
/// <remarks>As there, the intercept has a penalty, too, and several classes are each separated from all others.</remarks>
internal sealed record LinearSvcTrainer
{
    /// <summary>How little the squares of the coefficients count beside the losses. Smaller values give smaller coefficients.</summary>
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() => new ClassifierTraining(ClassifierLoss.SquaredHinge, C, FitIntercept).Start();
}

/// <summary>
/// Trains linear classifiers: a pass for the columns' ranges, one for means, variances and classes, then <see cref="NewtonPass"/> until the
/// optimum.
/// </summary>
/// <param name="Loss">
/// The loss; with two classes, <see cref="ClassifierLoss.Softmax"/> becomes <see cref="ClassifierLoss.Logistic"/>.
/// </param>
/// <param name="C">The weight of the losses.</param>
/// <param name="FitIntercept">Whether functions have an intercept.</param>
internal sealed record ClassifierTraining(ClassifierLoss Loss, double C, bool FitIntercept)
{
    /// <summary>The most coefficients, intercepts included. Time grows with their cube, messages with their square, up to 64 MB.</summary>
    public const int MostCoefficients = 2000;

    private const int HighestClass = 65_535;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() =>
        double.IsFinite(C) && C > 0 ? new RangePass(this) : throw new InvalidOperationException($"C is {C}; it must be a positive number.");

    private sealed record RangePass(ClassifierTraining Options) : Pass<LinearClassifier, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<LinearClassifier> Next(TableRange merged)
        {
            merged.CheckAll();
            if (!merged.Target.IsWhole || merged.Target.Smallest < 0 || merged.Target.Largest > HighestClass)
                throw new InvalidOperationException(
                    $"The target of a classifier must hold class numbers: integers from 0 to {HighestClass}.");
            return new MomentPass(Options, merged);
        }
    }

    private sealed record MomentPass(ClassifierTraining Options, TableRange Range) : Pass<LinearClassifier, TableSums>
    {
        private SliceFormat[] Formats => [.. Range.Columns.Select(range => SliceFormat.For(range))];

        // Moments only choose the scales in which Newton's method works: those of a sample do.
        private int Sample => NewtonPass.SampleFor(Range.Rows, Range.Columns.Length + 1);

        // The sums for the moments, then the rows of each class.
        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            var classes = new ExactSum[(int)Range.Target.Largest + 1];
            foreach (var target in block.Target)
                classes[(int)target] += ExactSum.Shifted(1, 0);
            return new TableSums([.. ColumnMoments.Compute(block, Formats, Sample).Sums, .. classes]);
        }

        protected override TrainingStep<LinearClassifier> Next(TableSums merged)
        {
            var columns = Range.Columns.Length;
            var counts = merged.Sums[^((int)Range.Target.Largest + 1)..];
            var classes = Enumerable.Range(0, counts.Length).Where(number => counts[number] != default).ToArray();
            if (classes.Length < 2)
                throw new OneClassException(classes[0]);
            var functions = classes.Length == 2 ? 1 : classes.Length;
            if (functions * (columns + 1L) > MostCoefficients)
            {
                throw new InvalidOperationException(
                    $"{classes.Length} classes and {columns} columns need {functions * (columns + 1L)} coefficients; "
                    + $"at most {MostCoefficients} can be trained.");
            }

            var loss = classes.Length == 2 && Options.Loss == ClassifierLoss.Softmax ? ClassifierLoss.Logistic : Options.Loss;
            var scales = Range.Columns.Zip(
                ColumnMoments.From(merged, Formats), (range, moments) => ColumnScale.For(range, moments, Options.FitIntercept));
            return NewtonPass.First(new LinearProblem(loss, 1 / Options.C, Options.FitIntercept, Range.Rows, classes, [.. scales]));
        }
    }
}
