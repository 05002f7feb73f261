using System.Text.Json.Serialization;

namespace Cluster.Learning;

/// <summary>Describes a trained model and its training run.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelReport")]
public sealed record ModelReport
{
    // A value that 0.5.0 stored, as in a register, may have null for an empty list.

    /// <summary>Gets the name of the target column. Empty for an <see cref="UnsupervisedEstimator"/>.</summary>
    [Id(0)]
    public required string Target { get; init; }

    /// <summary>
    /// Gets the features that the model was trained on, after preprocessing. A categorical column yields one feature per category, such as
    /// <c>island=Dream</c>.
    /// </summary>
    [Id(1)]
    public required IReadOnlyList<string> Features { get; init; }

    /// <summary>Gets the sorted classes of a classifier, or the numbers of the clusters. Empty for other models.</summary>
    [Id(2)]
    public IReadOnlyList<string> Classes { get; init; } = [];

    /// <summary>Gets the number of training rows.</summary>
    [Id(3)]
    public required long Rows { get; init; }

    /// <summary>
    /// Gets the coefficients of a linear model, by feature. A regression has one list. A binary classifier has one list, in which positive
    /// values favor the second class. Other classifiers have one list per class. Empty for nonlinear models.
    /// </summary>
    [Id(4)]
    public IReadOnlyList<IReadOnlyList<double>> Coefficients { get; init; } = [];

    /// <summary>Gets the intercepts that correspond to <see cref="Coefficients"/>.</summary>
    [Id(5)]
    public IReadOnlyList<double> Intercepts { get; init; } = [];

    /// <summary>Gets each feature's relative importance in the splits of trees, also boosted ones. Empty for other models.</summary>
    [Id(6)]
    public IReadOnlyList<double> FeatureImportances { get; init; } = [];

    /// <summary>Gets the number of support vectors of a support vector machine, or null for other models.</summary>
    [Id(7)]
    public int? SupportVectors { get; init; }

    /// <summary>Gets the number of passes over the table, including preprocessing.</summary>
    [Id(8)]
    public required int Rounds { get; init; }

    /// <summary>Gets the name of the estimator, such as <c>RandomForestClassifier</c>.</summary>
    [Id(9)]
    public required string Estimator { get; init; }

    /// <summary>Gets the mean loss of each epoch of a <see cref="NeuralNet"/>. Empty for other models.</summary>
    [Id(10)]
    public IReadOnlyList<double> LossCurve { get; init; } = [];

    /// <summary>
    /// Gets the layer or module of a <see cref="NeuralNet"/> that cannot be exported to ONNX, or null if there is none. Silos that have the
    /// network can still use such a model's file. Other tools get only the preprocessed features from it.
    /// </summary>
    [Id(11)]
    public string? LayerWithoutOnnx { get; init; }

    /// <summary>Gets the clusters, or null if the model has no <see cref="Learning.KMeans"/> step.</summary>
    [Id(40)]
    public KMeansReport? KMeans { get; init; }

    /// <summary>Gets the principal components, or null if the model has no <see cref="Learning.PCA"/> step.</summary>
    [Id(41)]
    public PCAReport? PCA { get; init; }

    /// <summary>Gets the number of iterations that gradient boosting ran, or null for other models.</summary>
    [Id(70)]
    public int? Iterations { get; init; }

    /// <summary>Gets the successive scores of the rows that early stopping set aside. Higher is better. Empty without it.</summary>
    [Id(60)]
    public IReadOnlyList<double> ValidationScores { get => field ?? []; init; }

    /// <summary>Gets the columns that had no value in any training row. The model ignores them.</summary>
    [Id(12)]
    public IReadOnlyList<string> EmptyColumns { get => field ?? []; init; }

    /// <summary>Gets the <see cref="LearningTable.Warnings"/> of the training table, followed by those of the training.</summary>
    [Id(13)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }

    /// <summary>Gets the name of the column that held the weights of the training rows, or null.</summary>
    [Id(45)]
    public string? SampleWeight { get; init; }

    /// <summary>Gets <c>classification</c> or <c>regression</c>, which the estimator decides. Null for a model without a target.</summary>
    [JsonIgnore]
    public string? Task => Target.Length == 0 ? null : Classes.Count > 0 ? "classification" : "regression";

    /// <summary>Gets a note that says how the model treats its target, and how to choose the other task. Null without a target.</summary>
    [JsonIgnore]
    public string? TaskNote => Task is null ? null
        : Classes.Count > 0 ? $"The values of '{Target}' are classes. For a quantity, use a regressor such as RandomForestRegressor."
        : $"The values of '{Target}' are quantities. For codes or classes, use a classifier such as RandomForestClassifier.";
}
