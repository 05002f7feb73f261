using System.Globalization;

namespace Cluster.Learning;

/// <summary>A model that the cluster keeps.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">The number of the version that answers.</param>
/// <param name="Versions">All versions, the oldest first.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PublishedModel")]
public sealed record PublishedModel([property: Id(0)] string Name, [property: Id(1)] int Version, [property: Id(2)] IReadOnlyList<ModelVersion> Versions);

/// <summary>A version of a published model.</summary>
/// <param name="Number">Its number, from 1. Numbers are not used again.</param>
/// <param name="Kind">What the model is, such as <c>RandomForestClassifier</c>, or the program that made it.</param>
/// <param name="Published">When it was published.</param>
/// <param name="Bytes">The size of its file.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelVersion")]
public sealed record ModelVersion(
    [property: Id(0)] int Number, [property: Id(1)] string Kind, [property: Id(2)] DateTimeOffset Published, [property: Id(3)] long Bytes);

/// <summary>What a published model needs and gives.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelDescription")]
public sealed record ModelDescription
{
    /// <summary>The number of the version that is described.</summary>
    [Id(0)]
    public int Version { get; init; }

    /// <summary>What the model is, such as <c>RandomForestClassifier</c>, or the program that made it.</summary>
    [Id(1)]
    public required string Kind { get; init; }

    /// <summary>The columns of a row.</summary>
    [Id(2)]
    public required IReadOnlyList<ModelInput> Inputs { get; init; }

    /// <summary>The classes of a classifier, in the order of <see cref="ModelPrediction.Scores"/>; else empty.</summary>
    [Id(3)]
    public IReadOnlyList<string> Classes { get; init; } = [];

    /// <summary>What its training found; null for a model of another program.</summary>
    [Id(4)]
    public ModelReport? Report { get; init; }
}

/// <summary>A column that a model needs.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Categories">The texts that it may have; empty for numbers, and for texts of any kind.</param>
/// <param name="IsText">Whether it holds texts.</param>
/// <param name="Numbers">How many numbers it has in each row: 1 but for models of other programs. Null if their number may vary.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelInput")]
public sealed record ModelInput(
    [property: Id(0)] string Name, [property: Id(1)] IReadOnlyList<string> Categories, [property: Id(2)] bool IsText = false, [property: Id(3)] int? Numbers = 1);

/// <summary>What a model says of a row.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelPrediction")]
public sealed record ModelPrediction
{
    // Null from a silo of an earlier version.
    [Id(4)]
    private readonly IReadOnlyList<string>? _warnings;

    /// <summary>The predicted class; null for a model that predicts numbers.</summary>
    [Id(0)]
    public string? Label { get; init; }

    /// <summary>The predicted number; null for a classifier.</summary>
    [Id(1)]
    public double? Number { get; init; }

    /// <summary>The probability of each class, in the order of <see cref="ModelDescription.Classes"/>; empty where the model gives none. Of a neural network all that it gives.</summary>
    [Id(2)]
    public IReadOnlyList<double> Scores { get; init; } = [];

    /// <summary>The number of the version that answered.</summary>
    [Id(3)]
    public int Version { get; init; }

    /// <summary>What the model could not use of the row: a sentence for each category that did not occur in training.</summary>
    public IReadOnlyList<string> Warnings { get => _warnings ?? []; init => _warnings = value; }

    /// <summary>The class or the number.</summary>
    public override string ToString() =>
        Label ?? Number?.ToString("r", CultureInfo.InvariantCulture) ?? string.Join(", ", Scores.Select(score => score.ToString("r", CultureInfo.InvariantCulture)));
}

/// <summary>What an ONNX file of another program does not say.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OnnxOptions")]
public sealed record OnnxOptions
{
    /// <summary>The names of the numbers of a row, in the order in which the model takes them. With them, rows can be given by name.</summary>
    [Id(0)]
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The names of the classes, in the order of the model's scores: the first for its smallest label.</summary>
    [Id(1)]
    public IReadOnlyList<string> Classes { get; init; } = [];
}

/// <summary>No published model has this name, or it has no such version.</summary>
[GenerateSerializer, Alias("Cluster.Learning.ModelNotFoundException")]
public sealed class ModelNotFoundException : ClusterException
{
    /// <summary>Creates the exception.</summary>
    public ModelNotFoundException(string message, Exception? innerException = null) : base(message, innerException)
    {
    }
}
