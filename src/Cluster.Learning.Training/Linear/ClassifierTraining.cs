using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Logistic regression with the penalty, defaults and results of scikit-learn's <c>LogisticRegression</c>.</summary>
/// <remarks>
/// Up to 2,000 coefficients, they are those of the optimum; scikit-learn's default solver stops before it. The target holds class
/// numbers. See <see cref="ClassifierTraining"/> for the method and its limits.
/// </remarks>
internal sealed record LogisticRegressionTrainer
{
    /// <summary>The inverse of the regularization strength. Smaller values give smaller coefficients.</summary>
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept, which has no penalty.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() => new ClassifierTraining(ClassifierLoss.Softmax, C, FitIntercept).Start();
}

/// <summary>
/// A linear support vector classifier with the loss (squared hinge), penalty and defaults of scikit-learn's <c>LinearSVC</c>.
/// </summary>
/// <remarks>As in scikit-learn, the intercept is penalized too, and multiclass problems use one-vs-rest.</remarks>
internal sealed record LinearSvcTrainer
{
    /// <summary>The inverse of the regularization strength. Smaller values give smaller coefficients.</summary>
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept.</summary>
    public bool FitIntercept { get; init; } = true;

    /// <summary>
    /// Optional weights by class number. As in scikit-learn, with more than two classes a weight applies only to its class's function.
    /// </summary>
    public double[]? ClassWeights { get; init; }

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() =>
        new ClassifierTraining(ClassifierLoss.SquaredHinge, C, FitIntercept, ClassWeights).Start();
}

/// <summary>
/// Trains linear classifiers: a pass for the columns' ranges, one for means, variances and classes, then <see cref="NewtonPass"/> and
/// <see cref="QuasiNewtonPass"/> until the optimum.
/// </summary>
/// <param name="Loss">
/// The loss; with two classes, <see cref="ClassifierLoss.Softmax"/> becomes <see cref="ClassifierLoss.Logistic"/>.
/// </param>
/// <param name="C">The weight of the losses.</param>
/// <param name="FitIntercept">Whether functions have an intercept.</param>
/// <param name="ClassWeights">See <see cref="LinearSvcTrainer.ClassWeights"/>.</param>
internal sealed record ClassifierTraining(ClassifierLoss Loss, double C, bool FitIntercept, double[]? ClassWeights = null)
{
    /// <summary>The limit on coefficients, including intercepts. A model's report holds them all and must fit in a message.</summary>
    public const int MaxCoefficients = 4_000_000;

    private const int HighestClass = 65_535;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<LinearClassifier> Start() =>
        double.IsFinite(C) && C > 0 ? new RangePass(this) : throw new InvalidOperationException($"C is {C}; it must be a positive number.");

    private sealed record RangePass(ClassifierTraining Options) : Pass<LinearClassifier, WeightedRange>
    {
        protected override WeightedRange ComputeBlock(FeatureBlock block) => WeightedRange.Of(block);

        protected override TrainingStep<LinearClassifier> Next(WeightedRange merged)
        {
            merged.Check();
            if (merged.All.Target is not { IsInteger: true, Smallest: >= 0, Largest: <= HighestClass })
            {
                throw new InvalidOperationException(
                    $"The target of a classifier must hold class numbers: integers from 0 to {HighestClass}.");
            }
            return new MomentPass(Options, merged);
        }
    }

    private sealed record MomentPass(ClassifierTraining Options, WeightedRange Range) : Pass<LinearClassifier, TableSums>
    {
        private const int WeightBits = 30;

        private TableRange Table => Range.Counted;

        private SliceFormat[] Formats => [.. Table.Columns.Select(range => SliceFormat.For(range))];

        // Sampling uses row numbers, which are lost when zero-weight rows are dropped.
        private bool CanSample => Table.Rows == Range.All.Rows;

        private int ClassCount => (int)Range.All.Target.Largest + 1;

        // The sums for the moments, the number of each class's rows, then the weight of each class, rounded up.
        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            var rows = new long[ClassCount];
            foreach (var number in block.Target)
                rows[(int)number]++;
            block = WeightedRange.CountedRows(block);
            var (classes, factor) = (new long[ClassCount], (1 << WeightBits) / (Range.Heaviest ?? 1));
            var (target, weights) = (block.Target, block.Weights);
            for (var row = 0; row < target.Length; row++)
                classes[(int)target[row]] += weights is null ? 1 << WeightBits : (long)(weights[row] * factor) + 1;

            // The moments only set the scales for Newton's method, so a sample is enough.
            var moments = ColumnMoments.Compute(block, Formats, CanSample ? (int)Math.Clamp(Table.Rows / 1000, 1, 64) : 1);
            return new TableSums([.. moments.Sums, .. rows.Concat(classes).Select(sum => ExactSum.Shifted(sum, 0))]);
        }

        protected override TrainingStep<LinearClassifier> Next(TableSums merged)
        {
            var problem = ProblemOf(merged);
            var features = Table.Columns.Length + Range.SparseWidth;
            var size = problem.Functions * (features + 1L);
            if (size > MaxCoefficients)
            {
                throw new InvalidOperationException(
                    $"{problem.Classes.Length:N0} classes and {features:N0} features need {size:N0} coefficients; at most "
                    + $"{MaxCoefficients:N0} can be trained. Drop columns, or set MaxFeatures or MinDf of the TfidfVectorizer.");
            }
            if (problem.IsWide || Range.SparseWidth > 0)
                return new WideScalePass(problem, Range);

            // A sample that misses a rare class, whose rows may be adjacent, drives its intercept to where the curvature rounds to zero.
            var rarest = RowsOfClasses(merged).Select(rows => rows.ToDouble(0)).Where(rows => rows > 0).Min();
            var sparsest = CanSample ? (int)Math.Clamp(rarest / SlicedColumns.Rows, 1, 16) : 1;

            // Newton's method needs the fewest rounds, which matters most when its passes are cheap.
            if (size < 12 || Table.Rows * size * size < 2_000_000)
                return NewtonPass.From(problem, new double[size], Math.Min(sparsest, NewtonPass.SampleFor(Table.Rows, (int)size)));
            var sample = (int)Math.Clamp(Table.Rows / (1000 + 40 * size), 1, sparsest);
            return QuasiNewtonPass.From(problem, new double[size], CurvatureEstimate.Guess(problem), sample);
        }

        private ExactSum[] RowsOfClasses(TableSums merged) => merged.Sums[^(2 * ClassCount)..^ClassCount];

        private LinearProblem ProblemOf(TableSums merged)
        {
            var weights = Array.ConvertAll(merged.Sums[^ClassCount..], sum => sum.ToDouble(-WeightBits));
            var classes = Enumerable.Range(0, weights.Length).Where(number => weights[number] > 0).ToArray();
            if (classes.Length < 2)
                throw new OneClassException(classes[0]);
            var loss = classes.Length == 2 && Options.Loss == ClassifierLoss.Softmax ? ClassifierLoss.Logistic : Options.Loss;
            var scales = Table.Columns.Zip(
                ColumnMoments.From(merged, Formats), (range, moments) => ColumnScale.For(range, moments, Options.FitIntercept, Table.Rows));
            var factor = 1 / ((Range.Heaviest ?? 1) * classes.Max(OfClass));

            // If zero-weight classes leave only two, scikit-learn still keeps a function for each of them. That halves the penalty.
            var present = RowsOfClasses(merged).Count(rows => rows.ToDouble(0) > 0);
            var penalty = factor / Options.C / (loss == ClassifierLoss.Logistic && present > 2 ? 2 : 1);
            return new LinearProblem(loss, penalty, Options.FitIntercept, Table.Rows, classes, [.. scales])
            {
                WeightFactor = factor,
                Weight = classes.Sum(number => weights[number] * OfClass(number)) / classes.Max(OfClass),
                ClassWeights = Options.ClassWeights,
            };

            // A class's maximum weight in any function.
            double OfClass(int number) => Math.Max(Options.ClassWeights?[number] ?? 1, classes.Length == 2 ? 0 : 1);
        }
    }
}
