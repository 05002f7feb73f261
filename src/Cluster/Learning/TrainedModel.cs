using System.Globalization;
using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>
/// A trained model, including its preprocessing. The model is immutable and lives in this process; it is sent to the silos when they need
/// it. Save it with <see cref="SaveOnnxAsync"/>, or store it in the cluster with
/// <see cref="ClusterModels.PublishAsync(string, TrainedModel, CancellationToken)"/>.
/// </summary>
public sealed class TrainedModel
{
    private readonly LearningWork _work;
    private readonly byte[] _model;

    internal TrainedModel(LearningWork work, FitResult result)
    {
        _work = work;
        _model = result.Model;
        Report = result.Report;
    }

    /// <summary>
    /// Occurs for each warning of a call that returns a plain list, such as a category that <see cref="PredictAsync"/> has not seen in
    /// training. Without a handler, the warnings go to the standard error stream.
    /// </summary>
    public event EventHandler<string>? Warning;

    /// <summary>The files or the table of the training; null for a model that was loaded.</summary>
    internal string? Source { get; private init; }

    /// <summary>The model as an ONNX file.</summary>
    internal byte[] Bytes => _model;

    /// <summary>Gets the training report, including coefficients, feature importances and classes.</summary>
    public ModelReport Report { get; }

    /// <summary>Predicts the rows of a table and scores the predictions against its target column.</summary>
    /// <param name="table">A table with the features and target that the model was trained on. Columns are matched by name.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">The table does not match the model.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<ModelScore> ScoreAsync(LearningTable table, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        var task = new ScoreTask(table.Selected, _model) { WithDetails = true };
        return (await _work.RunAsync<ScoreResult>(task, null, cancellationToken).ConfigureAwait(false)).Score;
    }

    /// <summary>Predicts the target of each row, in row order. Each prediction is a number or, for a classifier, a class name.</summary>
    /// <remarks><see cref="Warning"/> reports values that are unlike those of the training rows.</remarks>
    /// <param name="table">
    /// A table of at most 5 million rows with the features that the model was trained on. It does not need a target column.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">The table does not match the model.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<IReadOnlyList<string>> PredictAsync(LearningTable table, CancellationToken cancellationToken = default)
    {
        var values = await PredictValuesAsync(table, cancellationToken).ConfigureAwait(false);
        return Report.Classes.Count == 0
            ? [.. values.Select(value => value.ToString("r", CultureInfo.InvariantCulture))]
            : [.. values.Select(value => Report.Classes[(int)value])];
    }

    /// <summary>
    /// Predicts like <see cref="PredictAsync"/>, but returns numbers. For a classifier, they are indexes into
    /// <see cref="ModelReport.Classes"/>.
    /// </summary>
    public async Task<IReadOnlyList<double>> PredictValuesAsync(LearningTable table, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(table);
        return (await RunAsync(new PredictTask(table.Selected, _model), cancellationToken).ConfigureAwait(false)).Values;
    }

    /// <summary>Returns each row's probabilities in the order of <see cref="ModelReport.Classes"/>, like <c>predict_proba</c>.</summary>
    /// <param name="table">A table with the model's features. Rows times classes may be at most 5 million.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">The table does not match the model, or the model gives no probabilities.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<IReadOnlyList<IReadOnlyList<double>>> PredictProbabilitiesAsync(
        LearningTable table, CancellationToken cancellationToken = default) => Report.Classes.Count > 0 && Report.Target.Length > 0
        ? await PredictScoresAsync(table, cancellationToken).ConfigureAwait(false)
        : throw new LearningFailedException($"{Report.Estimator} has no classes, and so no probabilities. Train a classifier.");

    /// <summary>
    /// Returns each row's coordinates if the last step is <see cref="PCA"/>, or its distance to each center if it is <see cref="KMeans"/>.
    /// </summary>
    /// <param name="table">A table with the model's features. The result may have at most 5 million numbers.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">The table does not match the model, or the model has a target.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<IReadOnlyList<IReadOnlyList<double>>> TransformAsync(
        LearningTable table, CancellationToken cancellationToken = default) => Report.Target.Length == 0
        ? await PredictScoresAsync(table, cancellationToken).ConfigureAwait(false)
        : throw new LearningFailedException($"{Report.Estimator} does not transform rows. Fit a pipeline that ends with PCA or KMeans.");

    /// <summary>
    /// Predicts a table of any size on all silos, and writes its rows in file order with a column <c>prediction</c> and a column
    /// <c>probability_NAME</c> for each class. The file appears atomically and replaces any existing file.
    /// </summary>
    /// <param name="table">A table with the model's features.</param>
    /// <param name="output">A .csv, .tsv or .parquet file: a path in a store, or an absolute path that all silos can write to.</param>
    /// <param name="options">Which columns to copy to the output, and how. By default, all are copied unchanged.</param>
    /// <param name="progress">Receives a report for each round.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LearningFailedException">The table does not match the model, or the output cannot be written.</exception>
    /// <exception cref="AccessDeniedException">The silos have access rules, and this program may not write the output.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<PredictionFile> PredictToFileAsync(
        LearningTable table, string output, PredictionOptions? options = null, IProgress<TrainingProgress>? progress = null,
        CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(TrainedModel));
        return PredictionFile.WriteAsync(_model, null, table, output, options, progress, cancellationToken);
    }

    /// <summary>
    /// Saves the model and its preprocessing as an ONNX file that any ONNX runtime can use. The file has one named input per column.
    /// <see cref="ClusterLearning.LoadOnnxAsync"/> loads the same model back.
    /// </summary>
    /// <param name="path">A file on this machine or in a store. An existing file is replaced.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    public Task SaveOnnxAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(TrainedModel));
        return _work.Files.WriteAsync(path, _model, cancellationToken);
    }

    /// <summary>
    /// Saves the weights of a <see cref="NeuralNet"/> for PyTorch's <c>load_state_dict(torch.load(path))</c>. The file does not include the
    /// preprocessing.
    /// </summary>
    /// <param name="path">A file on this machine or in a store. An existing file is replaced.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <exception cref="LearningFailedException">
    /// The model is not a neural network, or its network is not registered on the silos.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task SaveStateDictAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(TrainedModel));
        var result = await _work.RunAsync<StateDictResult>(new StateDictTask(_model), null, cancellationToken).ConfigureAwait(false);
        await _work.Files.WriteAsync(path, result.File, cancellationToken).ConfigureAwait(false);
    }

    internal static async Task<TrainedModel> FitAsync(
        Estimator estimator, LearningTable train, string target, IProgress<TrainingProgress>? progress, CancellationToken cancellationToken)
    {
        var last = estimator is Pipeline pipeline ? pipeline.Steps[^1] : estimator;
        target = (last, target) switch
        {
            (UnsupervisedEstimator, "") => "",
            (UnsupervisedEstimator, _) => throw new ArgumentException(
                $"{last.GetType().Name} takes no target. Drop '{target}' from the table, and call FitAsync without it."),
            (_, "") => throw new ArgumentException($"{last.GetType().Name} needs a target. Name the column to predict."),
            _ => train.Schema.Find(target).Name,
        };
        var rows = train.Selected;
        var result = await train.Work.RunAsync<FitResult>(
            new FitTask(rows, target, estimator), progress, cancellationToken).ConfigureAwait(false);
        return new TrainedModel(train.Work, result) { Source = rows.Name };
    }

    private async Task<IReadOnlyList<IReadOnlyList<double>>> PredictScoresAsync(LearningTable table, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var task = new PredictTask(table.Selected, _model) { WantsScores = true };
        var result = await RunAsync(task, cancellationToken).ConfigureAwait(false);
        return [.. result.Values.Chunk(result.Width)];
    }

    private async Task<PredictResult> RunAsync(PredictTask task, CancellationToken cancellationToken)
    {
        var result = await _work.RunAsync<PredictResult>(task, null, cancellationToken).ConfigureAwait(false);
        foreach (var warning in result.Warnings)
        {
            if (Warning is { } handlers)
                handlers(this, warning);
            else
                await Console.Error.WriteLineAsync($"warning: {warning}", cancellationToken).ConfigureAwait(false);
        }

        return result;
    }
}
