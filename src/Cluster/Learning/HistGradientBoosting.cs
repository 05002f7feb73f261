namespace Cluster.Learning;

/// <summary>
/// The base type of gradient boosting, in which each small tree corrects the errors of those before it. It takes missing values and
/// categories as they are, so it needs no <see cref="Pipeline"/>.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.HistGradientBoosting")]
public abstract record HistGradientBoosting : Estimator, IWeighted
{
    private protected HistGradientBoosting()
    {
    }

    /// <summary>Gets the positive factor that shrinks each tree. A lower rate needs more iterations.</summary>
    [Id(0)]
    public double LearningRate { get; init; } = 0.1;

    /// <summary>Gets the maximum number of iterations. Each grows one tree, or one per class if there are more than two classes.</summary>
    [Id(1)]
    public int MaxIter { get; init; } = 100;

    /// <summary>Gets the maximum number of leaves in a tree, at least 2, or null for no limit.</summary>
    [Id(2)]
    public int? MaxLeafNodes { get; init; } = 31;

    /// <summary>Gets the maximum depth of a tree, or null for no limit.</summary>
    [Id(3)]
    public int? MaxDepth { get; init; }

    /// <summary>Gets the minimum number of rows in a leaf. Lower it for tables of fewer than a few hundred rows.</summary>
    [Id(4)]
    public int MinSamplesLeaf { get; init; } = 20;

    /// <summary>Gets the penalty on the squared values of leaves.</summary>
    [Id(5)]
    public double L2Regularization { get; init; }

    /// <summary>Gets the maximum number of bins of a numeric feature, from 2 to 255. Missing values have one more bin.</summary>
    [Id(6)]
    public int MaxBins { get; init; } = 255;

    /// <summary>Gets whether to stop once the loss of some held-out rows no longer falls. Null does so above 10,000 rows.</summary>
    [Id(7)]
    public bool? EarlyStopping { get; init; }

    /// <summary>Gets the fraction of the rows that early stopping holds out, between 0 and 1.</summary>
    [Id(8)]
    public double ValidationFraction { get; init; } = 0.1;

    /// <summary>Gets the number of iterations without improvement after which training stops early.</summary>
    [Id(9)]
    public int NIterNoChange { get; init; } = 10;

    /// <summary>Gets how far the loss must fall to count as an improvement.</summary>
    [Id(10)]
    public double Tol { get; init; } = 1e-7;

    /// <summary>Gets the seed that draws the held-out rows and the sample for the bins. Null uses a new seed each time.</summary>
    [Id(11)]
    public uint? RandomState { get; init; }

    /// <summary>Gets the name of the column that holds each row's weight in training. That column is not a feature.</summary>
    [Id(12)]
    public string? SampleWeight { get; init; }

    internal override Estimator WithRandomState(uint randomState) => this with { RandomState = RandomState ?? randomState };
}

/// <summary>A gradient boosting classifier, which minimizes the log loss.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.HistGradientBoostingClassifier")]
public sealed record HistGradientBoostingClassifier : HistGradientBoosting, IWeighted
{
    /// <summary>Gets the weights of the classes, which multiply those of the rows. Null gives each class the weight 1.</summary>
    [Id(0)]
    public ClassWeight? ClassWeight { get; init; }

    internal override bool IsClassifier => true;
}

/// <summary>A gradient boosting regressor, which minimizes the squared error.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.HistGradientBoostingRegressor")]
public sealed record HistGradientBoostingRegressor : HistGradientBoosting
{
    internal override bool IsClassifier => false;
}
