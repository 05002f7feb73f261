namespace Cluster.Learning;

/// <summary>A naive Bayes classifier for features that are never negative, such as those of a <see cref="TfidfVectorizer"/>.</summary>
/// <remarks>
/// The reported coefficients are scikit-learn's <c>feature_log_prob_</c> minus its mean over the classes. For two classes, they are the
/// second class's values minus the first's.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.MultinomialNB")]
public sealed record MultinomialNB : Estimator, IWeighted
{
    /// <summary>Gets the smoothing, a positive number that is added to each feature's sum in each class.</summary>
    [Id(0)]
    public double Alpha { get; init; } = 1;

    /// <summary>Gets whether to learn how frequent each class is. Otherwise, all classes have the same prior probability.</summary>
    [Id(1)]
    public bool FitPrior { get; init; } = true;

    /// <summary>Gets the name of the column that holds each row's weight, or null for equal weights.</summary>
    [Id(2)]
    public string? SampleWeight { get; init; }

    internal override bool IsClassifier => true;
}
