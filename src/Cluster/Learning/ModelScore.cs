namespace Cluster.Learning;

/// <summary>Measures the quality of a model's predictions on a set of rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelScore")]
public sealed record ModelScore
{
    /// <summary>Gets scikit-learn's <c>score</c>: accuracy for a classifier, otherwise the coefficient of determination, R².</summary>
    [Id(0)]
    public required double Score { get; init; }

    /// <summary>Gets the number of rows that were predicted.</summary>
    [Id(1)]
    public required long Rows { get; init; }

    /// <summary>Gets the per-class scores of a classifier. Empty for a regressor.</summary>
    [Id(2)]
    public IReadOnlyList<ClassScore> Classes { get; init; } = [];

    /// <summary>
    /// Gets the confusion matrix: for each actual class, how many of its rows were predicted as each class, in the order of
    /// <see cref="Classes"/>. Empty for a regressor.
    /// </summary>
    [Id(3)]
    public IReadOnlyList<IReadOnlyList<long>> ConfusionMatrix { get; init; } = [];

    /// <summary>Gets the mean squared error of a regressor, or null for a classifier.</summary>
    [Id(4)]
    public double? MeanSquaredError { get; init; }

    /// <summary>Gets the mean absolute error of a regressor, or null for a classifier.</summary>
    [Id(5)]
    public double? MeanAbsoluteError { get; init; }
}

/// <summary>A classifier's scores for one class.</summary>
/// <param name="Name">The class.</param>
/// <param name="Precision">The fraction of the rows predicted as this class that belong to it.</param>
/// <param name="Recall">The fraction of the rows in this class that were predicted correctly.</param>
/// <param name="F1">The harmonic mean of precision and recall.</param>
/// <param name="Rows">The number of rows in this class.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ClassScore")]
public sealed record ClassScore(
    [property: Id(0)] string Name, [property: Id(1)] double Precision, [property: Id(2)] double Recall, [property: Id(3)] double F1,
    [property: Id(4)] long Rows);
