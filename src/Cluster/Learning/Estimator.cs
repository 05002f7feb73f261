namespace Cluster.Learning;

/// <summary>
/// Describes a model to train. Names, defaults and meaning are those of scikit-learn 1.2, in C# spelling. A description holds no data: the same one can be trained
/// on any number of tables.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Estimator")]
public abstract record Estimator : PipelineStep
{
    private protected Estimator()
    {
    }

    /// <summary>Trains a model where the table lies. All columns but the target are features.</summary>
    /// <param name="train">The rows to learn from.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="progress">Is told of each pass over the table.</param>
    /// <param name="cancellationToken">Ends the training.</param>
    /// <exception cref="ArgumentException">The table has no such column.</exception>
    /// <exception cref="LearningFailedException">The table does not fit this estimator; the message says why and what helps.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public Task<TrainedModel> FitAsync(LearningTable train, string target, IProgress<TrainingProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(train);
        ArgumentException.ThrowIfNullOrEmpty(target);
        return TrainedModel.FitAsync(WithRandomState((uint)Random.Shared.Next()), train, target, progress, cancellationToken);
    }

    /// <summary>
    /// Divides the rows into parts, trains on all but one, and scores on that one; each part once. The parts and the scores are those of scikit-learn's <c>cross_val_score</c>: a
    /// classifier gets parts with as much of each class as the table has.
    /// </summary>
    /// <param name="table">The rows.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="folds">How many parts.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <returns>The score on each part: the share of right predictions, or R².</returns>
    /// <exception cref="ArgumentException">The table has no such column, or fewer rows than parts.</exception>
    /// <exception cref="LearningFailedException">The table does not fit this estimator; the message says why and what helps.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public async Task<IReadOnlyList<double>> CrossValidateAsync(LearningTable table, string target, int folds = 5, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var parts = table.Folds(folds, IsClassifier ? table.Schema.Find(target).Name : null);
        var fixedState = WithRandomState((uint)Random.Shared.Next());
        var scores = new double[folds];
        // Small tables wait for messages more than for processors.
        await Parallel.ForEachAsync(Enumerable.Range(0, folds), new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellationToken }, async (fold, token) =>
        {
            var model = await fixedState.FitAsync(parts[fold].Train, target, null, token).ConfigureAwait(false);
            scores[fold] = (await model.ScoreAsync(parts[fold].Test, token).ConfigureAwait(false)).Score;
        }).ConfigureAwait(false);
        return scores;
    }

    /// <summary>Whether it predicts classes.</summary>
    internal virtual bool IsClassifier => this is LogisticRegression or LinearSVC or SVC or DecisionTreeClassifier or RandomForestClassifier;

    /// <summary>This estimator with a random state if it needs one and has none. A training that another silo repeats must draw the same numbers.</summary>
    internal virtual Estimator WithRandomState(uint randomState) => this;
}

/// <summary>Ordinary least squares.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LinearRegression")]
public sealed record LinearRegression : Estimator
{
    /// <summary>Whether to fit an intercept. Without one, predictions go through zero.</summary>
    [Id(0)]
    public bool FitIntercept { get; init; } = true;
}

/// <summary>Least squares with a penalty on the squares of the coefficients.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Ridge")]
public sealed record Ridge : Estimator
{
    /// <summary>Strength of the penalty. Larger values give smaller coefficients.</summary>
    [Id(0)]
    public double Alpha { get; init; } = 1;

    /// <summary>Whether to fit an intercept, which has no penalty.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;
}

/// <summary>Logistic regression for two or more classes.</summary>
/// <remarks>The coefficients are those of the optimum; scikit-learn's default solver stops up to a thousandth before it.</remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LogisticRegression")]
public sealed record LogisticRegression : Estimator
{
    /// <summary>How little the squares of the coefficients count beside the errors. Smaller values give smaller coefficients.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept, which has no penalty.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;
}

/// <summary>A linear support vector classifier with squared hinge loss.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LinearSVC")]
public sealed record LinearSVC : Estimator
{
    /// <summary>How little the squares of the coefficients count beside the errors. Smaller values give smaller coefficients.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>Whether to fit an intercept.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;
}

/// <summary>How a support vector machine compares two rows.</summary>
public enum SupportVectorKernel
{
    /// <summary>exp(-gamma |x - y|^2).</summary>
    Rbf,

    /// <summary>x y.</summary>
    Linear,

    /// <summary>(gamma x y + coef0)^degree.</summary>
    Poly,
}

/// <summary>What support vector machines have in common. The time of their training grows with the square of the number of rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SupportVectorEstimator")]
public abstract record SupportVectorEstimator : Estimator
{
    private protected SupportVectorEstimator()
    {
    }

    /// <summary>The cost of errors. The larger, the closer the model follows the training rows.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>How two rows are compared.</summary>
    [Id(1)]
    public SupportVectorKernel Kernel { get; init; }

    /// <summary>The parameter of the RBF and polynomial kernels. Null is scikit-learn's "scale": 1 / (number of features * variance of all their values).</summary>
    [Id(2)]
    public double? Gamma { get; init; }

    /// <summary>The degree of the polynomial kernel.</summary>
    [Id(3)]
    public int Degree { get; init; } = 3;

    /// <summary>The constant term of the polynomial kernel.</summary>
    [Id(4)]
    public double Coef0 { get; init; }

    /// <summary>How far the result may be from the conditions of an optimum.</summary>
    [Id(5)]
    public double Tol { get; init; } = 0.001;
}

/// <summary>A support vector classifier.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SVC")]
public sealed record SVC : SupportVectorEstimator;

/// <summary>Support vector regression.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SVR")]
public sealed record SVR : SupportVectorEstimator
{
    /// <summary>Errors up to this one cost nothing.</summary>
    [Id(0)]
    public double Epsilon { get; init; } = 0.1;
}

/// <summary>What decision trees and forests have in common.</summary>
/// <remarks>The trees are those that scikit-learn 1.2 grows with the same random state. Later versions may draw other random numbers.</remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TreeEstimator")]
public abstract record TreeEstimator : Estimator
{
    private protected TreeEstimator()
    {
    }

    /// <summary>The most comparisons before a leaf. Null: no limit.</summary>
    [Id(0)]
    public int? MaxDepth { get; init; }

    /// <summary>Nodes with fewer rows are leaves. At least 2.</summary>
    [Id(1)]
    public int MinSamplesSplit { get; init; } = 2;

    /// <summary>The fewest rows of a leaf.</summary>
    [Id(2)]
    public int MinSamplesLeaf { get; init; } = 1;

    /// <summary>
    /// How many features are tried at each node: a share of them up to 1, which is all, or a count from 2 on. Null is scikit-learn's
    /// default. A double cannot tell <c>1</c> from <c>1.0</c>, so each estimator hides this property with a <see cref="FeatureCount"/>.
    /// </summary>
    public double? MaxFeatures { get => Features; init => Features = value; }

    [Id(3)]
    internal double? EncodedMaxFeatures { get; init; }

    private protected FeatureCount? Features
    {
        get => EncodedMaxFeatures is { } encoded ? new FeatureCount(encoded) : default(FeatureCount?);
        init => EncodedMaxFeatures = value?.Encoded;
    }

    /// <summary>The same number gives the same trees. Null: other ones each time.</summary>
    [Id(4)]
    public uint? RandomState { get; init; }

    /// <summary>
    /// Into how many groups the values of a feature are put, with about as many rows in each; splits lie between groups. Null: every value counts, as in scikit-learn. With 256
    /// large tables are learned several times faster, and trees are about as good.
    /// </summary>
    [Id(5)]
    public int? MaxBins { get; init; }

    internal override Estimator WithRandomState(uint randomState) => this with { RandomState = RandomState ?? randomState };
}

/// <summary>What makes a split of a tree good that separates classes.</summary>
public enum SplitCriterion
{
    /// <summary>The chance that two rows of a node have different classes.</summary>
    Gini,

    /// <summary>The bits that name the class of a row.</summary>
    Entropy,
}

/// <summary>Predicts classes with one tree.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.DecisionTreeClassifier")]
public sealed record DecisionTreeClassifier : TreeEstimator
{
    /// <summary>How many features are tried at each node: <c>1</c> is one, <c>0.5</c> half, <c>1.0</c> all. Null: all.</summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>What makes a split good.</summary>
    [Id(0)]
    public SplitCriterion Criterion { get; init; }
}

/// <summary>Predicts numbers with one tree.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.DecisionTreeRegressor")]
public sealed record DecisionTreeRegressor : TreeEstimator
{
    /// <summary>How many features are tried at each node: <c>1</c> is one, <c>0.5</c> half, <c>1.0</c> all. Null: all.</summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }
}

/// <summary>Predicts classes with many trees, each grown from rows drawn with replacement.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RandomForestClassifier")]
public sealed record RandomForestClassifier : TreeEstimator
{
    /// <summary>How many features are tried at each node: <c>1</c> is one, <c>0.5</c> half, <c>1.0</c> all. Null: square root.</summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>How many trees the forest has.</summary>
    [Id(0)]
    public int NEstimators { get; init; } = 100;

    /// <summary>What makes a split good.</summary>
    [Id(1)]
    public SplitCriterion Criterion { get; init; }
}

/// <summary>Predicts numbers with many trees, each grown from rows drawn with replacement.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RandomForestRegressor")]
public sealed record RandomForestRegressor : TreeEstimator
{
    /// <summary>How many features are tried at each node: <c>1</c> is one, <c>0.5</c> half, <c>1.0</c> all. Null: all.</summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>How many trees the forest has.</summary>
    [Id(0)]
    public int NEstimators { get; init; } = 100;
}
