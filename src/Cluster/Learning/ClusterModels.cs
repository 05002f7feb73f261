using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Learning.Onnx;
using Cluster.Learning.Protocol;
using Cluster.Messaging.Hosting;

namespace Cluster.Learning;

/// <summary>
/// Stores named, versioned models in the cluster and serves predictions from every silo.
/// <code>
/// await cluster.Models.PublishAsync("penguins", model);
/// Console.WriteLine(await cluster.Models.PredictAsync("penguins", new { island = "Torgersen", bill_length_mm = 39.1 }));
/// </code>
/// Published models survive silo restarts. Models from other tools, such as scikit-learn, PyTorch and TensorFlow, are published as ONNX
/// files.
/// </summary>
public sealed class ClusterModels
{
    /// <summary>The row limit per call.</summary>
    private const int MaxRows = 100_000;

    private static readonly JsonSerializerOptions Options = new() { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals };

    private readonly IGrainFactory _grains;

    internal ClusterModels(IGrainFactory grains) => _grains = grains;

    private IModelCatalogGrain Catalog => _grains.GetGrain<IModelCatalogGrain>(0);

    /// <summary>
    /// Publishes a trained model as the next version of a name. When the task completes, all predictions for the name use this version.
    /// </summary>
    /// <param name="name">The model name: 1 to 100 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
    /// <param name="model">The model to publish.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<PublishedModel> PublishAsync(string name, TrainedModel model, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(model);
        return PublishAsync(name, model.Bytes, null, cancellationToken);
    }

    /// <summary>
    /// Publishes an ONNX file as the next version of a name. The file may come from <see cref="TrainedModel.SaveOnnxAsync"/> or from
    /// another tool. For models from other tools, every silo needs the <c>Cluster.Learning.Onnx</c> package, which the silos started by
    /// <c>cluster up</c> include.
    /// </summary>
    /// <param name="name">The model name: 1 to 100 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
    /// <param name="onnxFile">
    /// A file on this machine, whose external weight files in the same folder are published with it, or a single file in a store.
    /// </param>
    /// <param name="options">Column and class names that the file does not contain.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">
    /// The file is not an ONNX model, or the silos cannot run it. The message suggests a fix.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<PublishedModel> PublishAsync(
        string name, string onnxFile, OnnxOptions? options = null, CancellationToken cancellationToken = default)
    {
        var onnx = StorePaths.IsStorePath(onnxFile)
            ? await new ModelFiles(_grains).ReadAsync(onnxFile, cancellationToken).ConfigureAwait(false)
            : await ExternalData.ReadModelAsync(onnxFile, cancellationToken).ConfigureAwait(false);
        return await PublishAsync(name, onnx, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Publishes the contents of an ONNX file. See <see cref="PublishAsync(string, string, OnnxOptions?, CancellationToken)"/>.
    /// </summary>
    public async Task<PublishedModel> PublishAsync(
        string name, ReadOnlyMemory<byte> onnx, OnnxOptions? options = null, CancellationToken cancellationToken = default)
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

    /// <summary>Makes a prediction for one row.</summary>
    /// <param name="name">The name of the model.</param>
    /// <param name="row">
    /// An object or dictionary with the model's columns by name. An absent or null column is a missing value. For a model from another tool
    /// that takes a row of numbers, pass an array of numbers.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    /// <exception cref="LearningFailedException">The row does not match the model. The message names the column.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<ModelPrediction> PredictAsync(string name, object row, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(row);
        return (await PredictManyAsync(name, [row], cancellationToken).ConfigureAwait(false))[0];
    }

    /// <summary>Makes predictions for up to 100,000 rows in one call. See <see cref="PredictAsync"/>.</summary>
    public async Task<IReadOnlyList<ModelPrediction>> PredictManyAsync(
        string name, IEnumerable<object> rows, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        ArgumentNullException.ThrowIfNull(rows);
        var all = rows.ToArray();
        return all.Length <= MaxRows
            ? await _grains.GetGrain<IModelServerGrain>(name)
                .PredictAsync(JsonSerializer.SerializeToUtf8Bytes(all, Options), cancellationToken).ConfigureAwait(false)
            : throw new ArgumentException($"There are {all.Length:N0} rows; one call predicts up to {MaxRows:N0}.", nameof(rows));
    }

    /// <summary>
    /// Predicts a table of any size with the version that is being served now, and writes its rows to a file. See
    /// <see cref="TrainedModel.PredictToFileAsync"/>.
    /// </summary>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    public async Task<PredictionFile> PredictToFileAsync(
        string name, LearningTable table, string output, PredictionOptions? options = null, IProgress<TrainingProgress>? progress = null,
        CancellationToken cancellationToken = default)
    {
        var version = await FindAsync(name, cancellationToken).ConfigureAwait(false);
        return await PredictionFile.WriteAsync([], version, table, output, options, progress, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Describes a model's inputs and outputs.</summary>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    public Task<ModelDescription> DescribeAsync(string name, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return _grains.GetGrain<IModelServerGrain>(name).DescribeAsync(cancellationToken);
    }

    /// <summary>Lists all published models, sorted by name.</summary>
    public Task<IReadOnlyList<PublishedModel>> ListAsync(CancellationToken cancellationToken = default) =>
        Catalog.ListAsync(cancellationToken);

    /// <summary>Switches the version that serves predictions, for example to roll back a bad version.</summary>
    /// <exception cref="ModelNotFoundException">The model or version does not exist.</exception>
    public Task<PublishedModel> UseVersionAsync(string name, int version, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.UseVersionAsync(name, version, cancellationToken);
    }

    /// <summary>Deletes a model and all its versions. Has no effect if the model does not exist.</summary>
    public Task DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.DeleteAsync(name, cancellationToken);
    }

    internal Task<ServedVersion> FindAsync(string name, CancellationToken cancellationToken)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.FindAsync(name, cancellationToken);
    }
}
