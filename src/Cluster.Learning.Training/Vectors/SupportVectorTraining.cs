namespace Cluster.Learning.Training;

/// <summary>
/// The base of support vector trainers. Settings have the names, defaults and meanings of scikit-learn's <c>SVC</c> and <c>SVR</c>.
/// </summary>
/// <remarks>
/// Every row keeps its own output and blocks sum nothing across rows, so the model does not depend on row placement. In each round, the
/// driver solves for the rows that most violate the optimality conditions, and blocks apply the changes to their outputs. Time is quadratic
/// in the number of rows. During training, a second copy of all features is kept in the layout that kernels read.
/// </remarks>
internal abstract record SupportVectorTraining<TModel>
{
    /// <summary>The penalty for errors. Larger values fit the training rows more closely.</summary>
    public double C { get; init; } = 1;

    public KernelKind Kernel { get; init; }

    /// <summary>
    /// The parameter of the RBF and polynomial kernels. Null, scikit-learn's "scale": 1 / (number of features * variance of all their
    /// values).
    /// </summary>
    public double? Gamma { get; init; }

    /// <summary>The degree of the polynomial kernel.</summary>
    public int Degree { get; init; } = 3;

    /// <summary>The constant term of the polynomial kernel.</summary>
    public double Coef0 { get; init; }

    /// <summary>The allowed violation of the optimality conditions.</summary>
    public double Tol { get; init; } = 0.001;

    /// <summary>The first step of the training.</summary>
    public TrainingStep<TModel> Start()
    {
        Require(C > 0 && double.IsFinite(C), nameof(C), C, "a positive number");
        Require(Gamma is null or (>= 0 and < double.PositiveInfinity), nameof(Gamma), Gamma, "0 or a positive number, or null");
        Require(Degree >= 0, nameof(Degree), Degree, "at least 0");
        Require(double.IsFinite(Coef0), nameof(Coef0), Coef0, "a number");
        Require(Tol > 0, nameof(Tol), Tol, "a positive number");
        Require(FreeError >= 0 && double.IsFinite(FreeError), "Epsilon", FreeError, "0 or a positive number");
        return new RangePass(this);
    }

    /// <summary>Errors up to this size are not penalized.</summary>
    protected abstract double FreeError { get; }

    /// <summary>Validates the target and returns the number of classes, or 0 for a regression.</summary>
    protected abstract int CountClasses(ColumnRange target);

    /// <summary>The functions to learn.</summary>
    /// <param name="rows">The row count of each class, or the total for a regression.</param>
    protected abstract SupportProblem[] Problems(long[] rows);

    /// <summary>Makes the model from the functions, which are in the order of <see cref="Problems"/>.</summary>
    protected abstract TModel Complete(SupportFunctions functions, long[] rows);

    private static void Require(bool isRight, string name, object? value, string allowed)
    {
        if (!isRight)
            throw new InvalidOperationException($"{name} is {value}; it must be {allowed}.");
    }

    private sealed record RangePass(SupportVectorTraining<TModel> Options) : Pass<TModel, TableRange>
    {
        protected override TableRange ComputeBlock(FeatureBlock block) => TableRange.Of(block);

        protected override TrainingStep<TModel> Next(TableRange merged)
        {
            merged.CheckAll();
            var classes = Options.CountClasses(merged.Target);
            return new MomentsPass(Options, classes, [.. merged.Columns.Select(range => SliceFormat.For(range))]);
        }
    }

    // Mean and variance of each column, and how many rows each class has.
    private sealed record MomentsPass(SupportVectorTraining<TModel> Options, int Classes, SliceFormat[] Formats) : Pass<TModel, TableSums>
    {
        protected override TableSums ComputeBlock(FeatureBlock block)
        {
            var rows = new ExactSum[Math.Max(Classes, 1)];
            for (var row = 0; row < block.Rows; row++)
            {
                if (block.Weights?[row] != 0)
                    rows[Classes == 0 ? 0 : (int)block.Target[row]] += ExactSum.Shifted(1, 0);
            }
            return new TableSums([.. rows, .. ColumnMoments.Compute(block, Formats).Sums]);
        }

        protected override TrainingStep<TModel> Next(TableSums merged)
        {
            var rows = merged.Sums[..Math.Max(Classes, 1)].Select(count => (long)count.Low).ToArray();
            var variance = Variance(ColumnMoments.From(new TableSums(merged.Sums[rows.Length..]), Formats));
            var gamma = Options.Gamma ?? (variance == 0 ? 1 : 1 / (Formats.Length * variance));
            var conditions = new SupportConditions(
                new Kernel(Options.Kernel, gamma, Options.Degree, Options.Coef0), Options.FreeError, Options.Tol);
            return new CandidatesPass(Options, rows, conditions, Options.Problems(rows), new SupportBlocks());
        }

        // The variance of the values of all columns together.
        private static double Variance(ColumnMoments[] columns)
        {
            var mean = columns.Sum(column => column.Mean) / columns.Length;
            return columns.Sum(column => column.Variance + (column.Mean - mean) * (column.Mean - mean)) / columns.Length;
        }
    }

    // One round of all problems that are not solved yet.
    private sealed record CandidatesPass(
        SupportVectorTraining<TModel> Options, long[] Rows, SupportConditions Conditions, SupportProblem[] Problems, SupportBlocks Blocks)
        : Pass<TModel, Candidates>
    {
        public override int Cost => SupportBlocks.PassCost;

        /// <inheritdoc/>
        public override double? Distance =>
            Problems.Max(problem => problem.IsSolved ? 0 : problem.Violation) is var worst && double.IsFinite(worst) ? worst : null;

        protected override Candidates ComputeBlock(FeatureBlock block)
        {
            var rows = Blocks.Of(block);
            return new Candidates(
                [.. Problems.Select((problem, number) => problem.IsSolved ? null : rows.Candidates(number, problem, Conditions))]);
        }

        protected override TrainingStep<TModel> Next(Candidates merged)
        {
            var problems = Workers.Compute(
                Problems.Length, i => merged.Problems[i] is { } candidates ? Problems[i].Next(candidates, Conditions) : Problems[i]);
            return problems.All(problem => problem.IsSolved)
                ? new InterceptPass(Options, Rows, Conditions, problems, Blocks)
                : this with { Problems = problems };
        }
    }

    private sealed record InterceptPass(
        SupportVectorTraining<TModel> Options, long[] Rows, SupportConditions Conditions, SupportProblem[] Problems, SupportBlocks Blocks)
        : Pass<TModel, Intercepts>
    {
        public override int Cost => SupportBlocks.PassCost;

        protected override Intercepts ComputeBlock(FeatureBlock block)
        {
            var rows = Blocks.Of(block);
            return new Intercepts([.. Problems.Select((problem, number) => rows.Intercepts(number, problem, Conditions))]);
        }

        protected override TrainingStep<TModel> Next(Intercepts merged) =>
            new Trained<TModel>(
                Options.Complete(SupportFunctions.From(Conditions.Kernel, Problems, [.. merged.Problems.Select(Intercept)]), Rows));

        // The mean over the free rows, summed in row order. Without free rows, the midpoint of the allowed range.
        private static double Intercept(SupportIntercepts intercepts)
        {
            if (intercepts.Free.Length == 0)
                return (intercepts.Min + intercepts.Max) / 2;
            var sum = 0.0;
            foreach (var intercept in intercepts.Free.OrderBy(intercept => intercept.Row))
                sum += intercept.Value;
            return sum / intercepts.Free.Length;
        }
    }

    private sealed record Candidates(SupportCandidates?[] Problems) : Partial
    {
        public override Partial Merge(Partial other) =>
            new Candidates([.. Problems.Zip(((Candidates)other).Problems, (one, two) => one?.Merge(two!))]);
    }

    private sealed record Intercepts(SupportIntercepts[] Problems) : Partial
    {
        public override Partial Merge(Partial other) =>
            new Intercepts([.. Problems.Zip(((Intercepts)other).Problems, (one, two) => one.Merge(two))]);
    }
}
