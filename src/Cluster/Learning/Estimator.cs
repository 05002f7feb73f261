using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>
/// Describes a model to train. Names, defaults and semantics follow scikit-learn 1.2, with C# casing. An estimator holds no data, so you
/// can train the same one on any number of tables.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Estimator")]
public abstract record Estimator : PipelineStep
{
    private protected Estimator()
    {
    }

    /// <summary>Trains a model on the silos. Every column except the target is a feature.</summary>
    /// <param name="train">The training rows.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="progress">Receives a report for each pass over the table.</param>
    /// <param name="cancellationToken">Cancels the training.</param>
    /// <exception cref="ArgumentException">The table has no such column.</exception>
    /// <exception cref="LearningFailedException">
    /// The table is not suitable for the estimator. The message gives the cause and a fix.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<TrainedModel> FitAsync(
        LearningTable train, string target, IProgress<TrainingProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(train);
        ArgumentException.ThrowIfNullOrEmpty(target);
        return TrainedModel.FitAsync(WithRandomState((uint)Random.Shared.Next()), train, target, progress, cancellationToken);
    }

    /// <summary>Fits <see cref="KMeans"/>, <see cref="PCA"/> or a pipeline that ends with one. Every column is a feature.</summary>
    /// <param name="train">The training rows.</param>
    /// <param name="progress">Receives a report for each pass over the table.</param>
    /// <param name="cancellationToken">Cancels the training.</param>
    /// <exception cref="ArgumentException">The estimator needs a target.</exception>
    /// <exception cref="LearningFailedException">
    /// The table is not suitable for the estimator. The message gives the cause and a fix.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<TrainedModel> FitAsync(
        LearningTable train, IProgress<TrainingProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(train);
        return TrainedModel.FitAsync(WithRandomState((uint)Random.Shared.Next()), train, "", progress, cancellationToken);
    }

    /// <summary>
    /// Cross-validates the estimator: for each fold, trains on the other folds and scores on that one. The folds and scores match
    /// scikit-learn's <c>cross_val_score</c>, so a classifier gets stratified folds.
    /// </summary>
    /// <param name="table">The rows to divide into folds.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="folds">The number of folds.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>The score of each fold: accuracy for a classifier, otherwise R².</returns>
    /// <exception cref="ArgumentException">The table has no such column, or has fewer rows than folds.</exception>
    /// <exception cref="LearningFailedException">
    /// The table is not suitable for the estimator. The message gives the cause and a fix.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<IReadOnlyList<double>> CrossValidateAsync(
        LearningTable table, string target, int folds = 5, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var parts = table.Folds(folds, IsClassifier ? table.Schema.Find(target).Name : null);
        var scores = await ScoreAsync(parts, target, withDetails: false, cancellationToken).ConfigureAwait(false);
        return scores.Select(score => score.Score).ToArray();
    }

    /// <summary>Cross-validates the estimator on given folds, and returns all scores of each.</summary>
    /// <param name="folds">The folds, such as those of <see cref="LearningTable.FoldsByTimeAsync"/>.</param>
    /// <param name="target">The name of the column to predict.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <inheritdoc cref="CrossValidateAsync" path="/exception"/>
    public Task<IReadOnlyList<ModelScore>> ScoreFoldsAsync(
        IReadOnlyList<(LearningTable Train, LearningTable Test)> folds, string target, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(folds);
        return ScoreAsync(folds, target, withDetails: true, cancellationToken);
    }

    /// <summary>Returns a copy with one setting changed, like scikit-learn's <c>set_params</c>.</summary>
    /// <param name="setting">
    /// A property of the estimator or of a step of the pipeline, such as <c>MaxDepth</c> or <c>SimpleImputer.Strategy</c>. Case and
    /// underscores are ignored. A name without a step refers to the last step that has it.
    /// </param>
    /// <param name="value">The value, or its text: <c>0.5</c>, <c>median</c>, <c>none</c>.</param>
    /// <exception cref="ArgumentException">The setting does not exist, or the value is not of its type.</exception>
    public Estimator WithSetting(string setting, object? value) => NamedSettings.With(this, setting, value);

    /// <summary>Returns whether <see cref="WithSetting"/> knows a setting.</summary>
    public bool HasSetting(string setting) => NamedSettings.Find(this, setting) is not null;

    /// <summary>Whether it predicts classes.</summary>
    internal virtual bool IsClassifier =>
        this is LogisticRegression or LinearSVC or SVC or DecisionTreeClassifier or RandomForestClassifier;

    /// <summary>
    /// Returns this estimator with a seed if it needs one and has none. A training retried on another silo must draw the same numbers.
    /// </summary>
    internal virtual Estimator WithRandomState(uint randomState) => this;

    private async Task<IReadOnlyList<ModelScore>> ScoreAsync(
        IReadOnlyList<(LearningTable, LearningTable)> folds, string target, bool withDetails, CancellationToken cancellationToken)
    {
        var fixedState = WithRandomState((uint)Random.Shared.Next());
        var scores = new ModelScore[folds.Count];
        // Run folds concurrently, because small tables are limited by message latency rather than CPU.
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, folds.Count, options, async (fold, token) =>
        {
            var (train, test) = folds[fold];
            var model = await fixedState.FitAsync(train, target, null, token).ConfigureAwait(false);
            var task = new ScoreTask(test.Selected, model.Bytes) { WithDetails = withDetails };
            scores[fold] = (await test.Work.RunAsync<ScoreResult>(task, null, token).ConfigureAwait(false)).Score;
        }).ConfigureAwait(false);
        return scores;
    }
}

/// <summary>Ordinary least squares.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LinearRegression")]
public sealed record LinearRegression : Estimator, IWeighted
{
    /// <summary>Gets whether to fit an intercept. Without one, the model passes through the origin.</summary>
    [Id(0)]
    public bool FitIntercept { get; init; } = true;

    /// <inheritdoc cref="SupportVectorEstimator.SampleWeight"/>
    [Id(1)]
    public string? SampleWeight { get; init; }
}

/// <summary>Least squares with an L2 penalty on the coefficients.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.Ridge")]
public sealed record Ridge : Estimator, IWeighted
{
    /// <summary>Gets the regularization strength. Larger values give smaller coefficients.</summary>
    [Id(0)]
    public double Alpha { get; init; } = 1;

    /// <summary>Gets whether to fit an intercept. The intercept is not penalized.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;

    /// <inheritdoc cref="SupportVectorEstimator.SampleWeight"/>
    [Id(2)]
    public string? SampleWeight { get; init; }
}

/// <summary>Logistic regression for two or more classes.</summary>
/// <remarks>
/// The coefficients are those of the optimum, unless <see cref="ModelReport.Warnings"/> says otherwise. scikit-learn's default solver stops
/// short of it.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LogisticRegression")]
public sealed record LogisticRegression : Estimator, IWeighted
{
    /// <summary>Gets the inverse of the L2 regularization strength. Smaller values give smaller coefficients.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>Gets whether to fit an intercept. The intercept is not penalized.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;

    /// <inheritdoc cref="SupportVectorEstimator.SampleWeight"/>
    [Id(2)]
    public string? SampleWeight { get; init; }

    /// <inheritdoc cref="SVC.ClassWeight"/>
    [Id(3)]
    public ClassWeight? ClassWeight { get; init; }
}

/// <summary>A linear support vector classifier with squared hinge loss.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LinearSVC")]
public sealed record LinearSVC : Estimator, IWeighted
{
    /// <summary>Gets the inverse of the L2 regularization strength. Smaller values give smaller coefficients.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>Gets whether to fit an intercept.</summary>
    [Id(1)]
    public bool FitIntercept { get; init; } = true;

    /// <inheritdoc cref="SupportVectorEstimator.SampleWeight"/>
    [Id(2)]
    public string? SampleWeight { get; init; }

    /// <inheritdoc cref="SVC.ClassWeight"/>
    [Id(3)]
    public ClassWeight? ClassWeight { get; init; }
}

/// <summary>The kernel of a support vector machine.</summary>
public enum SupportVectorKernel
{
    /// <summary>The radial basis function kernel, <c>exp(-gamma |x - y|^2)</c>.</summary>
    Rbf,

    /// <summary>The linear kernel: the dot product <c>x · y</c>.</summary>
    Linear,

    /// <summary>The polynomial kernel, <c>(gamma x · y + coef0)^degree</c>.</summary>
    Poly,
}

/// <summary>The base class of support vector machines. Their training time grows with the square of the number of rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SupportVectorEstimator")]
public abstract record SupportVectorEstimator : Estimator, IWeighted
{
    private protected SupportVectorEstimator()
    {
    }

    /// <summary>Gets the penalty for errors. Larger values fit the training rows more closely.</summary>
    [Id(0)]
    public double C { get; init; } = 1;

    /// <summary>Gets the kernel.</summary>
    [Id(1)]
    public SupportVectorKernel Kernel { get; init; }

    /// <summary>
    /// Gets the coefficient of the RBF and polynomial kernels. Null means scikit-learn's "scale": 1 / (number of features * variance of all
    /// feature values).
    /// </summary>
    [Id(2)]
    public double? Gamma { get; init; }

    /// <summary>Gets the degree of the polynomial kernel.</summary>
    [Id(3)]
    public int Degree { get; init; } = 3;

    /// <summary>Gets the constant term of the polynomial kernel.</summary>
    [Id(4)]
    public double Coef0 { get; init; }

    /// <summary>Gets the stopping tolerance: how far the result may violate the optimality conditions.</summary>
    [Id(5)]
    public double Tol { get; init; } = 0.001;

    /// <summary>Gets the name of the column that holds each row's weight in training. That column is not a feature.</summary>
    [Id(6)]
    public string? SampleWeight { get; init; }
}

/// <summary>A support vector classifier.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SVC")]
public sealed record SVC : SupportVectorEstimator, IWeighted
{
    /// <summary>Gets the weights of the classes, which multiply those of the rows. Null gives each class the weight 1.</summary>
    [Id(0)]
    public ClassWeight? ClassWeight { get; init; }
}

/// <summary>Support vector regression.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.SVR")]
public sealed record SVR : SupportVectorEstimator
{
    /// <summary>Gets the largest error that is not penalized.</summary>
    [Id(0)]
    public double Epsilon { get; init; } = 0.1;
}

/// <summary>The base class of decision trees and forests.</summary>
/// <remarks>
/// The trees match those that scikit-learn 1.2 grows with the same random state. Later versions of scikit-learn may draw different random
/// numbers.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TreeEstimator")]
public abstract record TreeEstimator : Estimator, IWeighted
{
    private protected TreeEstimator()
    {
    }

    /// <summary>Gets the maximum depth of a tree, or null for no limit.</summary>
    [Id(0)]
    public int? MaxDepth { get; init; }

    /// <summary>Gets the minimum number of rows needed to split a node. At least 2.</summary>
    [Id(1)]
    public int MinSamplesSplit { get; init; } = 2;

    /// <summary>Gets the minimum number of rows in a leaf.</summary>
    [Id(2)]
    public int MinSamplesLeaf { get; init; } = 1;

    /// <summary>
    /// Gets how many features are considered at each node: a fraction up to 1 (all features), or a count of 2 or more. Null means
    /// scikit-learn's default. A double cannot distinguish <c>1</c> from <c>1.0</c>, so each estimator hides this property with one of type
    /// <see cref="FeatureCount"/>.
    /// </summary>
    public double? MaxFeatures { get => Features; init => Features = value; }

    [Id(3)]
    internal double? EncodedMaxFeatures { get; init; }

    private protected FeatureCount? Features
    {
        get => EncodedMaxFeatures is { } encoded ? new FeatureCount(encoded) : default(FeatureCount?);
        init => EncodedMaxFeatures = value?.Encoded;
    }

    /// <summary>Gets the random seed. The same seed gives the same trees. Null uses a new seed each time.</summary>
    [Id(4)]
    public uint? RandomState { get; init; }

    /// <summary>
    /// Gets the number of bins for each feature's values. Bins hold about the same number of rows, and splits fall between bins. Null
    /// considers every value, as scikit-learn does. With 256 bins, large tables train several times faster and the trees are about as
    /// accurate.
    /// </summary>
    [Id(5)]
    public int? MaxBins { get; init; }

    /// <summary>Gets the name of the column that holds each row's weight in training. That column is not a feature.</summary>
    [Id(6)]
    public string? SampleWeight { get; init; }

    internal override Estimator WithRandomState(uint randomState) => this with { RandomState = RandomState ?? randomState };
}

/// <summary>The measure of split quality in a classification tree.</summary>
public enum SplitCriterion
{
    /// <summary>Gini impurity: the probability that two rows of a node have different classes.</summary>
    Gini,

    /// <summary>Entropy: the number of bits needed to identify a row's class.</summary>
    Entropy,
}

/// <summary>A decision tree classifier.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.DecisionTreeClassifier")]
public sealed record DecisionTreeClassifier : TreeEstimator, IWeighted
{
    /// <summary>
    /// Gets how many features are considered at each node: <c>1</c> is one, <c>0.5</c> is half, and <c>1.0</c> is all. Null means all.
    /// </summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>Gets the measure of split quality.</summary>
    [Id(0)]
    public SplitCriterion Criterion { get; init; }

    /// <summary>Gets the weights of the classes, which multiply those of the rows. Null gives each class the weight 1.</summary>
    [Id(1)]
    public ClassWeight? ClassWeight { get; init; }
}

/// <summary>A decision tree regressor.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.DecisionTreeRegressor")]
public sealed record DecisionTreeRegressor : TreeEstimator
{
    /// <summary>
    /// Gets how many features are considered at each node: <c>1</c> is one, <c>0.5</c> is half, and <c>1.0</c> is all. Null means all.
    /// </summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }
}

/// <summary>A random forest classifier. Each tree is grown from rows sampled with replacement.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RandomForestClassifier")]
public sealed record RandomForestClassifier : TreeEstimator, IWeighted
{
    /// <summary>
    /// Gets how many features are considered at each node: <c>1</c> is one, <c>0.5</c> is half, and <c>1.0</c> is all. Null means the
    /// square root of the number of features.
    /// </summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>Gets the number of trees in the forest.</summary>
    [Id(0)]
    public int NEstimators { get; init; } = 100;

    /// <summary>Gets the measure of split quality.</summary>
    [Id(1)]
    public SplitCriterion Criterion { get; init; }

    /// <summary>Gets the weights of the classes, which multiply those of the rows. Null gives each class the weight 1.</summary>
    [Id(2)]
    public ClassWeight? ClassWeight { get; init; }
}

/// <summary>A random forest regressor. Each tree is grown from rows sampled with replacement.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RandomForestRegressor")]
public sealed record RandomForestRegressor : TreeEstimator
{
    /// <summary>
    /// Gets how many features are considered at each node: <c>1</c> is one, <c>0.5</c> is half, and <c>1.0</c> is all. Null means all.
    /// </summary>
    public new FeatureCount? MaxFeatures { get => Features; init => Features = value; }

    /// <summary>Gets the number of trees in the forest.</summary>
    [Id(0)]
    public int NEstimators { get; init; } = 100;
}
