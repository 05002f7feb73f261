namespace Cluster.Learning;

/// <summary>
/// Principal component analysis: replaces the features with coordinates along the directions in which the rows vary most. It centers the
/// features, but does not scale them.
/// </summary>
/// <remarks>As in scikit-learn 1.9, the entry with the largest magnitude in each component is positive.</remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PCA")]
public sealed record PCA : UnsupervisedEstimator
{
    [Id(0)]
    private readonly double? _components;

    /// <summary>
    /// Gets how many components to keep: <c>2</c> is two, and <c>0.95</c> is the fewest that explain more than 95% of the variance. Null
    /// and <c>1.0</c> keep all.
    /// </summary>
    public FeatureCount? NComponents
    {
        get => _components is { } encoded ? new FeatureCount(encoded) : default(FeatureCount?);
        init => _components = value?.Encoded;
    }

    /// <summary>Gets whether to scale each coordinate to variance 1. A component without variance then gives 0.</summary>
    [Id(1)]
    public bool Whiten { get; init; }
}

/// <summary>Describes the components that <see cref="PCA"/> found, in descending order of variance.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PCAReport")]
public sealed record PCAReport
{
    /// <summary>Gets the features that were analyzed, after the earlier steps.</summary>
    [Id(0)]
    public required IReadOnlyList<string> Features { get; init; }

    /// <summary>Gets the mean of each feature.</summary>
    [Id(1)]
    public required IReadOnlyList<double> Mean { get; init; }

    /// <summary>Gets each component as a vector of length 1, by feature.</summary>
    [Id(2)]
    public required IReadOnlyList<IReadOnlyList<double>> Components { get; init; }

    /// <summary>Gets the sample variance of the training rows along each component.</summary>
    [Id(3)]
    public required IReadOnlyList<double> ExplainedVariance { get; init; }

    /// <summary>Gets each component's fraction of the total variance.</summary>
    [Id(4)]
    public required IReadOnlyList<double> ExplainedVarianceRatio { get; init; }

    /// <summary>Gets whether the coordinates are scaled to variance 1.</summary>
    [Id(5)]
    public bool Whiten { get; init; }
}
