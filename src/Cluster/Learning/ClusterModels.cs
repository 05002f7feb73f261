using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Learning.Onnx;
using Cluster.Learning.Protocol;
using Cluster.Messaging.Hosting;

namespace Cluster.Learning;

/// <summary>
/// Models that the cluster keeps under a name, in versions, and that every silo answers with.
/// <code>
/// await cluster.Models.PublishAsync("penguins", model);
/// Console.WriteLine(await cluster.Models.PredictAsync("penguins", new { island = "Torgersen", bill_length_mm = 39.1 }));
/// </code>
/// Models outlive the silos. Those of other programs, such as scikit-learn, PyTorch and TensorFlow, come as ONNX files.
/// </summary>
public sealed class ClusterModels
{
    /// <summary>The most rows of one call.</summary>
    private const int MostRows = 100_000;

    private static readonly JsonSerializerOptions Options = new() { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals };

    private readonly IGrainFactory _grains;

    internal ClusterModels(IGrainFactory grains) => _grains = grains;

    private IModelCatalogGrain Catalog => _grains.GetGrain<IModelCatalogGrain>(0);

    /// <summary>Publishes a trained model as the next version of a name. When this returns, all predictions under the name come from it.</summary>
    /// <param name="name">1 to 100 letters, digits, <c>-</c>, <c>_</c> or <c>.</c></param>
    /// <param name="model">The model.</param>
    /// <param name="cancellationToken">Stops the publishing.</param>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public Task<PublishedModel> PublishAsync(string name, TrainedModel model, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(model);
        return PublishAsync(name, model.Bytes, null, cancellationToken);
    }

    /// <summary>
    /// Publishes an ONNX file as the next version of a name: a model that <see cref="TrainedModel.SaveOnnxAsync"/> saved, or one of another program. For the latter each silo
    /// needs the package <c>Cluster.Learning.Onnx</c>, which the silos of <c>cluster up</c> have.
    /// </summary>
    /// <param name="name">1 to 100 letters, digits, <c>-</c>, <c>_</c> or <c>.</c></param>
    /// <param name="onnxFile">A file on this machine. Files with its weights, in the same folder, are published with it.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="cancellationToken">Stops the publishing.</param>
    /// <exception cref="LearningFailedException">The file is no ONNX model, or the silos cannot run it; the message says what helps.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public async Task<PublishedModel> PublishAsync(
        string name, string onnxFile, OnnxOptions? options = null, CancellationToken cancellationToken = default)
    {
        var onnx = await ExternalData.ReadModelAsync(onnxFile, cancellationToken).ConfigureAwait(false);
        return await PublishAsync(name, onnx, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Like <see cref="PublishAsync(string, string, OnnxOptions?, CancellationToken)"/>, with the content of a file.</summary>
    public async Task<PublishedModel> PublishAsync(string name, ReadOnlyMemory<byte> onnx, OnnxOptions? options = null, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        var size = MessageLimit.Of(_grains).PieceBytes;
        var upload = new ModelUpload(Guid.NewGuid(), (int)((onnx.Length + size - 1L) / size), onnx.Length, options ?? new OnnxOptions());
        await Catalog.BeginAsync(upload, cancellationToken).ConfigureAwait(false);
        for (var piece = 0; piece < upload.Pieces; piece++)
        {
            var bytes = Pieces.At(onnx.Span, piece * size, size);
            await _grains.GetGrain<IModelPieceGrain>(upload.KeyOf(piece)).WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
        }

        return await Catalog.PublishAsync(name, upload, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Predicts one row.</summary>
    /// <param name="name">The name of the model.</param>
    /// <param name="row">
    /// An object or a dictionary with the model's columns by name; one that is missing or null has no value. For a model of another program that takes a row of numbers, an array of these.
    /// </param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    /// <exception cref="LearningFailedException">The row does not fit the model; the message names the column.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public async Task<ModelPrediction> PredictAsync(string name, object row, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(row);
        return (await PredictManyAsync(name, [row], cancellationToken).ConfigureAwait(false))[0];
    }

    /// <summary>Like <see cref="PredictAsync"/>, for up to 100,000 rows in one call.</summary>
    public async Task<IReadOnlyList<ModelPrediction>> PredictManyAsync(string name, IEnumerable<object> rows, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        ArgumentNullException.ThrowIfNull(rows);
        var all = rows.ToArray();
        return all.Length <= MostRows
            ? await _grains.GetGrain<IModelServerGrain>(name).PredictAsync(JsonSerializer.SerializeToUtf8Bytes(all, Options), cancellationToken).ConfigureAwait(false)
            : throw new ArgumentException($"There are {all.Length:N0} rows; one call predicts up to {MostRows:N0}.", nameof(rows));
    }

    /// <summary>What a model needs and gives.</summary>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    public Task<ModelDescription> DescribeAsync(string name, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return _grains.GetGrain<IModelServerGrain>(name).DescribeAsync(cancellationToken);
    }

    /// <summary>All published models by name.</summary>
    public Task<IReadOnlyList<PublishedModel>> ListAsync(CancellationToken cancellationToken = default) => Catalog.ListAsync(cancellationToken);

    /// <summary>Answers with another version from now on, such as the one before a bad one.</summary>
    /// <exception cref="ModelNotFoundException">There is no such model or version.</exception>
    public Task<PublishedModel> UseVersionAsync(string name, int version, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.UseVersionAsync(name, version, cancellationToken);
    }

    /// <summary>Deletes a model with all its versions. Nothing happens if there is none.</summary>
    public Task DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.DeleteAsync(name, cancellationToken);
    }
}
