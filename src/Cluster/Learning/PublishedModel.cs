using System.Globalization;
using System.Text.Json;

namespace Cluster.Learning;

/// <summary>A model that is published in the cluster.</summary>
/// <param name="Name">The model name.</param>
/// <param name="Version">The number of the version that serves predictions.</param>
/// <param name="Versions">All versions, oldest first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PublishedModel")]
public sealed record PublishedModel(
    [property: Id(0)] string Name, [property: Id(1)] int Version, [property: Id(2)] IReadOnlyList<ModelVersion> Versions)
{
    /// <summary>Gets a tag of the versions and of which one is served, for <see cref="ClusterModels.IfMatch"/>.</summary>
    public string ETag => ETags.Of([Name, Version, .. Versions.Select(version => version.Published.UtcTicks)]);
}

/// <summary>A version of a published model.</summary>
/// <param name="Number">The version number, starting at 1. Numbers start again only if the whole model is deleted.</param>
/// <param name="Kind">The kind of model, such as <c>RandomForestClassifier</c>, or the tool that created it.</param>
/// <param name="Published">The time the version was published.</param>
/// <param name="Bytes">The size of the model file, in bytes.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelVersion")]
public sealed record ModelVersion(
    [property: Id(0)] int Number, [property: Id(1)] string Kind, [property: Id(2)] DateTimeOffset Published, [property: Id(3)] long Bytes)
{
    // As a string, it keeps the record's value equality.
    [Id(4)]
    private readonly string? _origin;

    /// <summary>Gets what the version predicts and where it came from, or null if release 0.3.0 or earlier published it.</summary>
    public ModelOrigin? Origin
    {
        get => _origin is null ? null : JsonSerializer.Deserialize<ModelOrigin>(_origin);
        init => _origin = value is null ? null : JsonSerializer.Serialize(value);
    }
}

/// <summary>Describes what a version of a model predicts and where it came from.</summary>
/// <param name="Target">The predicted column, or null if the model has none or comes from another tool.</param>
/// <param name="Inputs">The names of the input columns.</param>
/// <param name="Source">The files or the table of the training, or null for a model that was published from a file.</param>
/// <param name="Rows">The number of training rows, or null for a model from another tool.</param>
/// <param name="Scores">The <see cref="ModelScore.ToMetrics"/> that it was published with, if any.</param>
/// <param name="Warnings">How its inputs or target differ from those of the version that it replaced.</param>
public sealed record ModelOrigin(
    string? Target,
    IReadOnlyList<string> Inputs,
    string? Source,
    long? Rows,
    IReadOnlyDictionary<string, double> Scores,
    IReadOnlyList<string> Warnings);

/// <summary>The score of a version of a published model on some rows.</summary>
/// <param name="Version">The version.</param>
/// <param name="IsServed">Whether it serves predictions now.</param>
/// <param name="Score">Its score, or null if it cannot be scored on these rows.</param>
/// <param name="Error">Why there is no score.</param>
public sealed record VersionScore(ModelVersion Version, bool IsServed, ModelScore? Score, string? Error);

/// <summary>Describes the inputs and outputs of a published model.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelDescription")]
public sealed record ModelDescription
{
    /// <summary>Gets the number of the version that is described.</summary>
    [Id(0)]
    public int Version { get; init; }

    /// <summary>Gets the kind of model, such as <c>RandomForestClassifier</c>, or the tool that created it.</summary>
    [Id(1)]
    public required string Kind { get; init; }

    /// <summary>Gets the columns of an input row.</summary>
    [Id(2)]
    public required IReadOnlyList<ModelInput> Inputs { get; init; }

    /// <summary>Gets the classes of a classifier, in the order of <see cref="ModelPrediction.Scores"/>. Empty for other models.</summary>
    [Id(3)]
    public IReadOnlyList<string> Classes { get; init; } = [];

    /// <summary>Gets the training report, or null for a model from another tool.</summary>
    [Id(4)]
    public ModelReport? Report { get; init; }
}

/// <summary>An input column of a model.</summary>
/// <param name="Name">The column name.</param>
/// <param name="Categories">The allowed values. Empty for numeric columns and for columns that accept any string.</param>
/// <param name="IsText">Whether the column holds strings.</param>
/// <param name="Numbers">The number of numeric values per row, or null if it may vary. Always 1, except in models from other tools.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelInput")]
public sealed record ModelInput(
    [property: Id(0)] string Name, [property: Id(1)] IReadOnlyList<string> Categories, [property: Id(2)] bool IsText = false, [property: Id(
        3)] int? Numbers = 1);

/// <summary>A model's prediction for one row.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelPrediction")]
public sealed record ModelPrediction
{
    // A value that 0.5.0 stored, as in a register, may have null for an empty list.

    /// <summary>Gets the predicted class, or null for a regressor.</summary>
    [Id(0)]
    public string? Label { get; init; }

    /// <summary>Gets the predicted number, or null for a classifier.</summary>
    [Id(1)]
    public double? Number { get; init; }

    /// <summary>
    /// Gets the probability of each class, in the order of <see cref="ModelDescription.Classes"/>. Empty if the model provides none. For a
    /// neural network, this holds all of its outputs.
    /// </summary>
    [Id(2)]
    public IReadOnlyList<double> Scores { get; init; } = [];

    /// <summary>Gets the number of the version that made the prediction.</summary>
    [Id(3)]
    public int Version { get; init; }

    /// <summary>Gets warnings about the row's values, such as categories that were not seen in training.</summary>
    [Id(4)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }

    /// <summary>Returns the predicted class or number.</summary>
    public override string ToString() =>
        Label ?? Number?.ToString("r", CultureInfo.InvariantCulture)
            ?? string.Join(", ", Scores.Select(score => score.ToString("r", CultureInfo.InvariantCulture)));
}

/// <summary>Supplies the column and class names that an ONNX file from another tool does not contain.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OnnxOptions")]
public sealed record OnnxOptions
{
    /// <summary>
    /// Gets the names of the input values, in the order that the model expects. If set, callers can pass a row's values by name.
    /// </summary>
    [Id(0)]
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>Gets the class names, in the order of the model's scores. The first name corresponds to the smallest label.</summary>
    [Id(1)]
    public IReadOnlyList<string> Classes { get; init; } = [];
}

/// <summary>Thrown when no published model has the given name, or the model has no such version.</summary>
[GenerateSerializer, Alias("Cluster.Learning.ModelNotFoundException")]
public sealed class ModelNotFoundException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public ModelNotFoundException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
