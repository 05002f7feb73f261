using System.Text.Json.Serialization;
using Orleans.Concurrency;

namespace Cluster.Learning.Protocol;

/// <summary>The singleton catalog of published models.</summary>
[Alias("Cluster.Learning.IModelCatalogGrain")]
internal interface IModelCatalogGrain : IGrainWithIntegerKey
{
    /// <summary>Records the start of an upload. Its pieces are deleted if it is never published.</summary>
    [Alias("Begin"), Idempotent]
    Task BeginAsync(ModelUpload upload, CancellationToken cancellationToken);

    /// <summary>Publishes a completed upload as the next version of a model.</summary>
    [Alias("Publish"), Idempotent, ResponseTimeout("00:03:00")]
    Task<PublishedModel> PublishAsync(string name, ModelUpload upload, string? ifMatch, CancellationToken cancellationToken);

    [Alias("List"), Idempotent, AlwaysInterleave]
    Task<IReadOnlyList<PublishedModel>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Returns the version that currently serves a model's predictions.</summary>
    /// <exception cref="ModelNotFoundException">There is no such model.</exception>
    [Alias("Find"), Idempotent, AlwaysInterleave]
    Task<ServedVersion> FindAsync(string name, CancellationToken cancellationToken);

    /// <exception cref="ModelNotFoundException">There is no such model or version.</exception>
    [Alias("FindFile"), Idempotent, AlwaysInterleave]
    Task<ModelUpload> FindFileAsync(string name, int version, CancellationToken cancellationToken);

    [Alias("UseVersion"), Idempotent]
    Task<PublishedModel> UseVersionAsync(string name, int version, string? ifMatch, CancellationToken cancellationToken);

    [Alias("Delete"), Idempotent]
    Task DeleteAsync(string name, string? ifMatch, CancellationToken cancellationToken);
}

/// <summary>Stores a piece of a model's file.</summary>
[Alias("Cluster.Learning.IModelPieceGrain")]
internal interface IModelPieceGrain : IGrainWithStringKey
{
    [Alias("Write"), Idempotent, ResponseTimeout("00:02:00")]
    Task WriteAsync([Immutable] byte[] bytes, CancellationToken cancellationToken);

    /// <summary>The piece, or null if it was deleted.</summary>
    [Alias("Read"), Idempotent, ResponseTimeout("00:02:00")]
    Task<byte[]?> ReadAsync(CancellationToken cancellationToken);

    [Alias("Delete"), Idempotent]
    Task DeleteAsync(CancellationToken cancellationToken);
}

/// <summary>Serves a model's predictions. Each silo has one activation, which its own clients reach.</summary>
[Alias("Cluster.Learning.IModelServerGrain")]
internal interface IModelServerGrain : IGrainWithStringKey
{
    /// <summary>Predicts the rows of a JSON array.</summary>
    [Alias("Predict"), Idempotent, ResponseTimeout("00:02:00")]
    Task<IReadOnlyList<ModelPrediction>> PredictAsync([Immutable] byte[] rows, CancellationToken cancellationToken);

    [Alias("Describe"), Idempotent, ResponseTimeout("00:02:00")]
    Task<ModelDescription> DescribeAsync(CancellationToken cancellationToken);

    /// <summary>Validates an upload before it is published, by loading it.</summary>
    /// <exception cref="LearningFailedException">This silo cannot run it.</exception>
    [Alias("Check"), Idempotent, ResponseTimeout("00:02:00")]
    Task<ModelDescription> CheckAsync(ModelUpload upload, CancellationToken cancellationToken);
}

/// <summary>A model's file in pieces.</summary>
/// <param name="Id">The upload's unique ID.</param>
/// <param name="Pieces">How many pieces it has.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="Options">Column and class names that the file does not contain.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelUpload")]
internal sealed record ModelUpload(
    [property: Id(0)] Guid Id, [property: Id(1)] int Pieces, [property: Id(2)] long Bytes, [property: Id(3)] OnnxOptions Options)
{
    /// <summary>See <see cref="ModelOrigin.Source"/>. The catalog stores it there.</summary>
    [Id(4), JsonIgnore]
    public string? Source { get; init; }

    /// <summary>Likewise for <see cref="ModelOrigin.Scores"/>.</summary>
    [Id(5), JsonIgnore]
    public IReadOnlyDictionary<string, double>? Scores { get; init; }

    /// <summary>The key of the grain that has a piece.</summary>
    public string KeyOf(int piece) => $"{Id:N}/{piece}";
}

/// <summary>The version of a model that serves predictions.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ServedVersion")]
internal sealed record ServedVersion([property: Id(0)] int Number, [property: Id(1)] ModelUpload File);

/// <summary>Validates model names.</summary>
internal static class ModelNames
{
    private const int MaxLetters = 100;

    public static void ThrowIfInvalid(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxLetters || name.Any(letter => !char.IsAsciiLetterOrDigit(letter) && letter is not ('-' or '_' or '.')))
        {
            throw new ArgumentException(
                $"'{name}' cannot be the name of a model. Use 1 to {MaxLetters} letters, digits, -, _ or .", nameof(name));
        }
    }
}
