using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>
/// Machine learning on tables that the silos read, with the estimators and the answers of scikit-learn.
/// <code>
/// var table = await cluster.Learning.ReadAsync("/data/penguins.csv");
/// var (train, test) = table.TrainTestSplit(testSize: 0.2, randomState: 42);
/// var forest = new Pipeline(new SimpleImputer(), new OneHotEncoder(), new RandomForestClassifier { RandomState = 42 });
/// var model = await forest.FitAsync(train, "species");
/// Console.WriteLine((await model.ScoreAsync(test)).Score);
/// </code>
/// A model has the same bits whatever the number of silos, and when some of them die during the training.
/// </summary>
public sealed class ClusterLearning
{
    private readonly LearningWork _work;

    private readonly IGrainFactory _grains;

    internal ClusterLearning(IGrainFactory grains) => (_grains, _work) = (grains, new LearningWork(grains));

    /// <summary>Finds out what a table holds. Its rows stay where they are.</summary>
    /// <param name="path">A CSV, Parquet, JSON or Excel file, a folder or a glob, as an absolute path that all silos have.</param>
    /// <param name="options">How the files are written; what is not set is guessed.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <exception cref="LearningFailedException">A file is missing or is no table; the message names the line.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public Task<LearningTable> ReadAsync(string path, TableOptions? options = null, CancellationToken cancellationToken = default) => ReadAsync([path], options, cancellationToken);

    /// <summary>Like <see cref="ReadAsync(string, TableOptions?, CancellationToken)"/>, for several files with the same columns.</summary>
    public async Task<LearningTable> ReadAsync(IReadOnlyList<string> paths, TableOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(paths);
        options ??= new TableOptions();
        options.Validate();
        var result = await _work.RunAsync<ReadResult>(new ReadTask([.. paths], options), null, cancellationToken).ConfigureAwait(false);
        return new LearningTable(_work, new TableRows(result.Source, [], [], string.Join(", ", paths)), result.Schema, result.Rows);
    }

    /// <summary>The trainings that run or ran lately, the newest first. Each silo remembers the last 50 that it drove, until it ends.</summary>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public Task<IReadOnlyList<TrainingStatus>> ListTrainingsAsync(CancellationToken cancellationToken = default) =>
        _grains.GetGrain<ITrainingListGrain>(0).ListAsync(cancellationToken);

    /// <summary>Loads a model that <see cref="TrainedModel.SaveOnnxAsync"/> saved.</summary>
    /// <param name="path">The file, on this machine.</param>
    /// <param name="cancellationToken">Stops the loading.</param>
    /// <exception cref="LearningFailedException">The file is damaged, or another program made it.</exception>
    /// <exception cref="ClusterUnreachableException">No silo answers.</exception>
    public async Task<TrainedModel> LoadOnnxAsync(string path, CancellationToken cancellationToken = default) =>
        new(_work, await _work.RunAsync<FitResult>(new OpenTask(await File.ReadAllBytesAsync(path, cancellationToken).ConfigureAwait(false)), null, cancellationToken).ConfigureAwait(false));
}
