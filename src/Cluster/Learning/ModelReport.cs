namespace Cluster.Learning;

/// <summary>What a training found.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelReport")]
public sealed record ModelReport
{
    // Null from a silo of an earlier version.
    [Id(12)]
    private readonly IReadOnlyList<string>? _emptyColumns;

    [Id(13)]
    private readonly IReadOnlyList<string>? _warnings;

    /// <summary>The name of the predicted column.</summary>
    [Id(0)]
    public required string Target { get; init; }

    /// <summary>The features that the model was trained on, after all preparation: a category column gives one for each category, as <c>island=Dream</c>.</summary>
    [Id(1)]
    public required IReadOnlyList<string> Features { get; init; }

    /// <summary>The classes of a classifier, sorted; else empty.</summary>
    [Id(2)]
    public IReadOnlyList<string> Classes { get; init; } = [];

    /// <summary>How many rows were learned from.</summary>
    [Id(3)]
    public required long Rows { get; init; }

    /// <summary>
    /// The coefficients of a linear model, by feature: of a regression one list, of a classifier with two classes one that is positive for the second class, else one for
    /// each class. Empty for other models.
    /// </summary>
    [Id(4)]
    public IReadOnlyList<IReadOnlyList<double>> Coefficients { get; init; } = [];

    /// <summary>The intercepts that belong to <see cref="Coefficients"/>.</summary>
    [Id(5)]
    public IReadOnlyList<double> Intercepts { get; init; } = [];

    /// <summary>The share of each feature in the splits of a tree or forest; empty for other models.</summary>
    [Id(6)]
    public IReadOnlyList<double> FeatureImportances { get; init; } = [];

    /// <summary>How many support vectors a support vector machine has; null for other models.</summary>
    [Id(7)]
    public int? SupportVectors { get; init; }

    /// <summary>How many passes over the table the training took, preparation included.</summary>
    [Id(8)]
    public required int Rounds { get; init; }

    /// <summary>The estimator that was trained, such as <c>RandomForestClassifier</c>.</summary>
    [Id(9)]
    public required string Estimator { get; init; }

    /// <summary>The mean loss of each epoch of a <see cref="NeuralNet"/>; empty for other models.</summary>
    [Id(10)]
    public IReadOnlyList<double> LossCurve { get; init; } = [];

    /// <summary>
    /// The layer or module of a <see cref="NeuralNet"/> that cannot be written as ONNX; else null. Silos that have the network can use such a model's file.
    /// Other programs get only the prepared features from it.
    /// </summary>
    [Id(11)]
    public string? LayerWithoutOnnx { get; init; }

    /// <summary>The columns that had no value in any training row. The model ignores them.</summary>
    public IReadOnlyList<string> EmptyColumns { get => _emptyColumns ?? []; init => _emptyColumns = value; }

    /// <summary>The <see cref="LearningTable.Warnings"/> of the table that the model was trained on.</summary>
    public IReadOnlyList<string> Warnings { get => _warnings ?? []; init => _warnings = value; }
}
