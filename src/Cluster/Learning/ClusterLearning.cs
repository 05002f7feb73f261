using Cluster.Learning.Protocol;
using Cluster.Shared;
using Cluster.Sql;

namespace Cluster.Learning;

/// <summary>
/// Trains models on tables that the silos read, with the same estimators and results as scikit-learn.
/// <code>
/// var table = await cluster.Learning.ReadAsync("/data/penguins.csv");
/// var (train, test) = table.TrainTestSplit(testSize: 0.2, randomState: 42);
/// var forest = new Pipeline(new SimpleImputer(), new OneHotEncoder(), new RandomForestClassifier { RandomState = 42 });
/// var model = await forest.FitAsync(train, "species");
/// Console.WriteLine((await model.ScoreAsync(test)).Score);
/// </code>
/// A model is bit-for-bit identical for any number of silos, even if some of them die during training.
/// </summary>
public sealed class ClusterLearning
{
    private readonly LearningWork _work;

    private readonly IGrainFactory _grains;

    internal ClusterLearning(IGrainFactory grains) => (_grains, _work) = (grains, new LearningWork(grains));

    /// <summary>Reads a table's schema and row count. The rows are not transferred to the client.</summary>
    /// <param name="path">
    /// A CSV, Parquet, JSON or Excel file, a folder or a glob: a store path, or an absolute path that every silo can read.
    /// </param>
    /// <param name="options">The format of the files. Options that are not set are detected.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="LearningFailedException">A file is missing or is not a table. The message names the line.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<LearningTable> ReadAsync(string path, TableOptions? options = null, CancellationToken cancellationToken = default) =>
        ReadAsync([path], options, cancellationToken);

    /// <summary>
    /// Reads a table from several files with the same columns. See <see cref="ReadAsync(string, TableOptions?, CancellationToken)"/>.
    /// </summary>
    public async Task<LearningTable> ReadAsync(
        IReadOnlyList<string> paths, TableOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(paths);
        options ??= new TableOptions();
        options.Validate();
        var result = await _work.RunAsync<ReadResult>(new ReadTask([.. paths], options), null, cancellationToken).ConfigureAwait(false);
        return new LearningTable(_work, new TableRows(result.Source, [], [], string.Join(", ", paths)), result.Schema, result.Rows);
    }

    /// <summary>
    /// Reads a folder of JPEG, PNG, WebP, GIF or BMP files as a table with the columns <c>file</c>, <c>label</c> and <c>image</c>. The
    /// label is the name of the subfolder; without subfolders there is none. The silos need the <c>Cluster.Learning.Media</c> package.
    /// </summary>
    /// <param name="folder">A store path, or an absolute path that every silo can read.</param>
    /// <param name="options">How files are decoded. A trained model accepts only tables read with the options used in training.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="LearningFailedException">An option is out of range, or files are damaged. The message names them.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<LearningTable> ReadImagesAsync(
        string folder, ImageOptions? options = null, CancellationToken cancellationToken = default) =>
        ReadMediaAsync(folder, options ?? new ImageOptions(), null, cancellationToken);

    /// <summary>
    /// Reads a folder of WAV files as a table with the columns <c>file</c>, <c>label</c> and <c>sound</c>. See
    /// <see cref="ReadImagesAsync"/>.
    /// </summary>
    public Task<LearningTable> ReadSoundsAsync(
        string folder, SoundOptions? options = null, CancellationToken cancellationToken = default) =>
        ReadMediaAsync(folder, null, options ?? new SoundOptions(), cancellationToken);

    /// <summary>
    /// Reads the current rows of a SQL table or view, sorted by all columns. See <see cref="ReadQueryAsync"/>.
    /// </summary>
    public Task<LearningTable> ReadTableAsync(string name, TableOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        var query = SqlQuery.FromText($"FROM {DoubleQuotes.Around(name)}");
        return ReadRowsAsync(query, name, options, cancellationToken);
    }

    /// <summary>
    /// Runs a query once, and keeps its result in the store <c>main</c> for a day. The rows are sorted by all columns unless the query ends
    /// with <c>ORDER BY</c>, so the same rows give the same model on any cluster.
    /// </summary>
    /// <param name="query">The query. An <c>ORDER BY</c> should leave no ties.</param>
    /// <param name="options">The categorical columns and the markers of missing values. The other options do not apply.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="SqlFailedException">The query failed, or its result cannot be stored.</exception>
    /// <exception cref="LearningFailedException">The result has no rows, or does not match the options.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public Task<LearningTable> ReadQueryAsync(
        SqlQuery query, TableOptions? options = null, CancellationToken cancellationToken = default) =>
        ReadRowsAsync(query, TableRows.QueryName, options, cancellationToken);

    /// <summary>
    /// Lists current and recent training runs, newest first. Each silo remembers the last 50 runs that it drove, until it stops.
    /// </summary>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    internal Task<IReadOnlyList<TrainingStatus>> ListTrainingsAsync(CancellationToken cancellationToken = default) =>
        _grains.GetGrain<ITrainingListGrain>(0).ListAsync(cancellationToken);

    /// <summary>Loads a model that was saved by <see cref="TrainedModel.SaveOnnxAsync"/>.</summary>
    /// <param name="path">A file on this machine or in a store.</param>
    /// <param name="cancellationToken">Cancels the load.</param>
    /// <exception cref="LearningFailedException">The file is corrupt, or was created by another tool.</exception>
    /// <exception cref="ClusterUnreachableException">No silo responds.</exception>
    public async Task<TrainedModel> LoadOnnxAsync(string path, CancellationToken cancellationToken = default) =>
        new(_work, await _work.RunAsync<
            FitResult>(new OpenTask(await _work.Files.ReadAsync(path, cancellationToken).ConfigureAwait(false)), null, cancellationToken)
                .ConfigureAwait(false));

    private async Task<LearningTable> ReadMediaAsync(
        string folder, ImageOptions? images, SoundOptions? sounds, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        var task = new ReadTask([folder], new TableOptions()) { Images = images, Sounds = sounds };
        var read = await _work.RunAsync<ReadResult>(task, null, cancellationToken).ConfigureAwait(false);
        return new LearningTable(_work, new TableRows(read.Source, [], [], folder), read.Schema, read.Rows);
    }

    private async Task<LearningTable> ReadRowsAsync(SqlQuery query, string name, TableOptions? options, CancellationToken cancellationToken)
    {
        options?.Validate();
        var rows = await new ClusterSql(_grains).ExportAsync(query, repeatable: true, cancellationToken).ConfigureAwait(false);
        try
        {
            var table = rows.Count > 0
                ? await ReadAsync(rows.Path, options, cancellationToken).ConfigureAwait(false)
                : throw new LearningFailedException($"There are no rows in {name}. Training needs at least one.");
            var schema = table.Schema with { FileWarnings = rows.Warnings, Files = null };
            return new LearningTable(_work, table.Selected with { Name = name }, schema, table.Rows);
        }
        catch
        {
            await rows.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
