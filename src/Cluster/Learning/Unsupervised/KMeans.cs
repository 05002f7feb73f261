namespace Cluster.Learning;

/// <summary>
/// Groups rows into clusters around their means. The model predicts a row's cluster, counted from 0. Before the last step of a
/// <see cref="Pipeline"/>, it replaces the features with the distance to each center.
/// </summary>
/// <remarks>With the same random state, the clusters and their numbers are those of scikit-learn 1.9, unless distances tie.</remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.KMeans")]
public sealed record KMeans : UnsupervisedEstimator
{
    /// <summary>Gets the number of clusters, from 1 to 1,000.</summary>
    [Id(0)]
    public int NClusters { get; init; } = 8;

    /// <summary>Gets the initial centers, each with one number per preprocessed feature. Null chooses them with k-means++.</summary>
    [Id(1)]
    public IReadOnlyList<IReadOnlyList<double>>? Init { get; init; }

    /// <summary>Gets how many times k-means++ starts. The result with the lowest inertia is kept.</summary>
    [Id(2)]
    public int NInit { get; init; } = 1;

    /// <summary>Gets the maximum number of iterations of each start.</summary>
    [Id(3)]
    public int MaxIter { get; init; } = 300;

    /// <summary>Gets the stopping tolerance: the sum of the centers' squared moves, relative to the features' mean variance.</summary>
    [Id(4)]
    public double Tol { get; init; } = 1e-4;

    /// <summary>Gets the random seed. The same seed gives the same clusters. Null uses a new seed each time.</summary>
    [Id(5)]
    public uint? RandomState { get; init; }

    internal override Estimator WithRandomState(uint randomState) => this with { RandomState = RandomState ?? randomState };
}

/// <summary>Describes the clusters that <see cref="KMeans"/> found.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.KMeansReport")]
public sealed record KMeansReport
{
    /// <summary>Gets the features that were clustered, after the earlier steps.</summary>
    [Id(0)]
    public required IReadOnlyList<string> Features { get; init; }

    /// <summary>Gets each cluster's center, by feature. After a <see cref="StandardScaler"/>, centers are scaled too.</summary>
    [Id(1)]
    public required IReadOnlyList<IReadOnlyList<double>> ClusterCenters { get; init; }

    /// <summary>Gets the number of training rows in each cluster.</summary>
    [Id(2)]
    public required IReadOnlyList<long> Sizes { get; init; }

    /// <summary>Gets the sum of the training rows' squared distances to their centers.</summary>
    [Id(3)]
    public required double Inertia { get; init; }

    /// <summary>Gets the number of iterations of the best start.</summary>
    [Id(4)]
    public required int NIter { get; init; }

    /// <summary>
    /// Gets the mean silhouette coefficient of a fixed sample of up to 2,000 rows: near 1 for well separated clusters, and near 0 for
    /// overlapping ones. Null if the sample has one cluster or one for each row, or if <see cref="KMeans"/> is not the last step.
    /// </summary>
    [Id(5)]
    public double? Silhouette { get; init; }

    /// <summary>
    /// Gets up to 500 training rows for a plot. The axes are the features if there are at most two, and otherwise the sample's first two
    /// principal components. Empty if <see cref="KMeans"/> is not the last step.
    /// </summary>
    [Id(6)]
    public required IReadOnlyList<ClusterPoint> Points { get; init; }

    /// <summary>Gets the centers on the axes of <see cref="Points"/>.</summary>
    [Id(7)]
    public required IReadOnlyList<ClusterPoint> CenterPoints { get; init; }
}

/// <summary>A point in a plot of clusters.</summary>
/// <param name="X">The position on the first axis.</param>
/// <param name="Y">The position on the second axis, or 0 if there is only one feature.</param>
/// <param name="Label">The number of the point's cluster.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ClusterPoint")]
public sealed record ClusterPoint([property: Id(0)] double X, [property: Id(1)] double Y, [property: Id(2)] int Label);
