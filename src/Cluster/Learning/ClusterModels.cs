using System.Text.Json;
using Cluster.Data.Pipelines;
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
    private const int MaxScored = 10;

    private const string SameSource =
        "The training used the same source. Rows that the model has learned make its score too good, so score it on new rows only.";

    private static readonly JsonSerializerOptions Options = RecordJson.Create();

    private readonly IGrainFactory _grains;

    internal ClusterModels(IGrainFactory grains) => _grains = grains;

    private IModelCatalogGrain Catalog => _grains.GetGrain<IModelCatalogGrain>(0);

    private string? Seen { get; init; }

    /// <summary>
    /// Returns a handle that publishes, switches or deletes a model only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>.
    /// </summary>
    /// <param name="eTag">The <see cref="PublishedModel.ETag"/> that you saw, <c>none</c> if there was none, or null for any state.</param>
    public ClusterModels IfMatch(string? eTag) => new(_grains) { Seen = eTag };

    /// <summary>
    /// Publishes a trained model as the next version of a name. When the task completes, all predictions for the name use this version.
    /// </summary>
    /// <param name="name">The model name: 1 to 100 letters, digits, <c>-</c>, <c>_</c> or <c>.</c>.</param>
    /// <param name="model">The model to publish.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<PublishedModel> PublishAsync(string name, TrainedModel model, CancellationToken cancellationToken = default) =>
        PublishScoredAsync(name, model, null, cancellationToken);

    /// <summary>
    /// Publishes a trained model, and records its score on held-out rows in <see cref="ModelVersion.Origin"/>. See
    /// <see cref="PublishAsync(string, TrainedModel, CancellationToken)"/>.
    /// </summary>
    public Task<PublishedModel> PublishScoredAsync(
        string name, TrainedModel model, ModelScore? score, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
        ArgumentNullException.ThrowIfNull(model);
        return UploadAsync(name, model.Bytes, new OnnxOptions(), model.Source, score, cancellationToken);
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
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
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
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
        return await UploadAsync(name, onnx, options ?? new OnnxOptions(), null, null, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Scores the served version of a model and its ten newest ones on a table. The result has the newest first.</summary>
    /// <remarks>Training rows make a score too good. The score warns of the version's own source, but not of a copy of it.</remarks>
    /// <param name="name">The name of the model.</param>
    /// <param name="table">Rows with the inputs and the target. Those without a target are left out, unless the table is split.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="ModelNotFoundException">No model has this name.</exception>
    /// <exception cref="LearningFailedException">No version can be scored on the table.</exception>
    public async Task<IReadOnlyList<VersionScore>> ScoreAsync(
        string name, LearningTable table, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var rows = table.Selected;
        var served = (await FindAsync(name, cancellationToken).ConfigureAwait(false)).Number;
        var model = (await ListAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(other => other.Name == name)
            ?? throw new ModelNotFoundException($"The model '{name}' was deleted.");
        var scores = new List<VersionScore>();
        foreach (var version in model.Versions.Reverse().Where((version, age) => age < MaxScored || version.Number == served))
        {
            try
            {
                var file = await Catalog.FindFileAsync(name, version.Number, cancellationToken).ConfigureAwait(false);
                var task = new ScoreVersionTask(rows, file);
                var result = await table.Work.RunAsync<ScoreResult>(task, null, cancellationToken).ConfigureAwait(false);
                var isSource = rows.Name == version.Origin?.Source && rows.Name != TableRows.QueryName;
                var score = isSource ? result.Score with { Warnings = result.Score.Warnings.Prepend(SameSource).ToArray() } : result.Score;
                scores.Add(new(version, version.Number == served, score, null));
            }
            catch (LearningFailedException e)
            {
                scores.Add(new(version, version.Number == served, null, e.Message));
            }
        }

        return scores.Exists(score => score.Error is null) ? scores : throw new LearningFailedException(scores[0].Error!);
    }

    /// <summary>Makes a prediction for one row.</summary>
    /// <param name="name">The name of the model.</param>
    /// <param name="row">
    /// An object or dictionary with the model's columns by name. An absent or null column is a missing value. A row with all columns may
    /// have other values, too. For a model from another tool that takes a row of numbers, pass an array of numbers.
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
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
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
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
        ModelNames.ThrowIfInvalid(name);
        return Catalog.UseVersionAsync(name, version, Seen, cancellationToken);
    }

    /// <summary>Deletes a model and all its versions. Has no effect if the model does not exist.</summary>
    public Task DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterModels));
        ModelNames.ThrowIfInvalid(name);
        return Catalog.DeleteAsync(name, Seen, cancellationToken);
    }

    internal Task<ServedVersion> FindAsync(string name, CancellationToken cancellationToken)
    {
        ModelNames.ThrowIfInvalid(name);
        return Catalog.FindAsync(name, cancellationToken);
    }

    private async Task<PublishedModel> UploadAsync(
        string name, ReadOnlyMemory<byte> onnx, OnnxOptions options, string? source, ModelScore? score, CancellationToken cancellationToken)
    {
        ModelNames.ThrowIfInvalid(name);
        var size = MessageLimit.Of(_grains).PieceBytes;
        var upload = new ModelUpload(Guid.NewGuid(), (int)((onnx.Length + size - 1L) / size), onnx.Length, options)
        {
            Source = source,
            Scores = score?.ToMetrics(),
        };
        await Catalog.BeginAsync(upload, cancellationToken).ConfigureAwait(false);
        for (var piece = 0; piece < upload.Pieces; piece++)
        {
            var bytes = Pieces.At(onnx.Span, piece * size, size);
            await _grains.GetGrain<IModelPieceGrain>(upload.KeyOf(piece)).WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
        }

        return await Catalog.PublishAsync(name, upload, Seen, cancellationToken).ConfigureAwait(false);
    }
}
