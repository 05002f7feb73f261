using Orleans.Concurrency;

namespace Cluster.Learning.Protocol;

/// <summary>
/// Drives one task, under a key created for it. The work depends only on the task, so if its silo dies, another silo can rerun it with the
/// same result.
/// </summary>
[Alias("Cluster.Learning.ILearningGrain")]
internal interface ILearningGrain : IGrainWithGuidKey
{
    /// <summary>
    /// Starts the task unless it is running, and returns its status as soon as the version differs from <paramref name="seen"/>, or after
    /// <paramref name="wait"/>. The task is canceled if the caller stops polling.
    /// </summary>
    /// <param name="task">The task; null if it was already sent. The response indicates when it must be resent.</param>
    /// <param name="seen">
    /// The last version that the caller has seen, or -1 for none. If there is one, a new driver resumes from the previous driver's journal.
    /// </param>
    /// <param name="wait">How long to wait for a change.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    [Alias("Run"), Idempotent, AlwaysInterleave]
    Task<LearningAnswer> RunAsync(LearningTask? task, long seen, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Receives the next piece of the model of a <see cref="LargeModelTask"/>.</summary>
    [Alias("WriteModel"), Idempotent, AlwaysInterleave]
    Task WriteModelAsync(int length, int offset, [Immutable] byte[] piece, CancellationToken cancellationToken);

    /// <summary>A piece of the model of a <see cref="LargeFitResult"/>; null if this silo does not have it.</summary>
    [Alias("ReadModel"), Idempotent, AlwaysInterleave]
    Task<byte[]?> ReadModelAsync(int offset, CancellationToken cancellationToken);

    /// <summary>Cancels the task if it is running.</summary>
    [Alias("Cancel"), Idempotent, AlwaysInterleave]
    Task CancelAsync(CancellationToken cancellationToken);
}

/// <summary>Lists the trainings of all silos.</summary>
[Alias("Cluster.Learning.ITrainingListGrain")]
internal interface ITrainingListGrain : IGrainWithIntegerKey
{
    /// <summary>The trainings that silos remember, the newest first.</summary>
    [Alias("List"), Idempotent]
    Task<IReadOnlyList<TrainingStatus>> ListAsync(CancellationToken cancellationToken);
}

/// <summary>A request that a learning grain runs.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningTask")]
internal abstract record LearningTask;

/// <summary>A task that carries a model.</summary>
internal interface IModelTask
{
    byte[] Model { get; }

    LearningTask With(byte[] model);
}

/// <summary>A task that writes a file, for which its caller needs permission.</summary>
internal interface IOutputTask
{
    string? Output { get; }
}

/// <summary>An <see cref="IModelTask"/> without its model, which the client has sent in pieces.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LargeModelTask")]
internal sealed record LargeModelTask([property: Id(0)] LearningTask Task) : LearningTask;

/// <summary>Reads a table's schema and row count.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ReadTask")]
internal sealed record ReadTask([property: Id(0)] IReadOnlyList<string> Paths, [property: Id(1)] TableOptions Options) : LearningTask
{
    /// <summary>Set if the only path is a folder of images.</summary>
    [Id(2)]
    public ImageOptions? Images { get; init; }

    /// <summary>Likewise for sounds.</summary>
    [Id(3)]
    public SoundOptions? Sounds { get; init; }
}

/// <summary>Trains a model.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.FitTask")]
internal sealed record FitTask([property: Id(0)] TableRows Train, [property: Id(1)] string Target, [property: Id(2)] Estimator Estimator)
    : LearningTask;

/// <summary>Loads a saved model and its report.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OpenTask")]
internal sealed record OpenTask([property: Id(0)] byte[] Model) : LearningTask, IModelTask
{
    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Exports a network's weights in PyTorch's format.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StateDictTask")]
internal sealed record StateDictTask([property: Id(0)] byte[] Model) : LearningTask, IModelTask
{
    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Scores a model's predictions on a table.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ScoreTask")]
internal sealed record ScoreTask([property: Id(0)] TableRows Rows, [property: Id(1)] byte[] Model) : LearningTask, IModelTask
{
    /// <summary>Whether to score the probabilities as well, and to look for warnings.</summary>
    [Id(2)]
    public bool WithDetails { get; init; }

    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Scores a published version on the rows that have its target.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ScoreVersionTask")]
internal sealed record ScoreVersionTask([property: Id(0)] TableRows Rows, [property: Id(1)] ModelUpload File) : LearningTask;

/// <summary>Counts the rows of a selection that depends on their values.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.CountTask")]
internal sealed record CountTask([property: Id(0)] TableRows Rows) : LearningTask;

/// <summary>Predicts the target of all rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictTask")]
internal sealed record PredictTask([property: Id(0)] TableRows Rows, [property: Id(1)] byte[] Model) : LearningTask, IModelTask
{
    /// <summary>Whether the result holds all probabilities or outputs of each row, in row-major order.</summary>
    [Id(2)]
    public bool WantsScores { get; init; }

    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Some rows of a table.</summary>
/// <param name="Source">The table, as serialized by the silos.</param>
/// <param name="Selections">The row selections, applied in order.</param>
/// <param name="Dropped">The names of columns that are left out.</param>
/// <param name="Name">The paths of the files, for display.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableRows")]
internal sealed record TableRows(
    [property: Id(0)] byte[] Source,
    [property: Id(1)] IReadOnlyList<RowSelection> Selections,
    [property: Id(2)] IReadOnlyList<string> Dropped,
    [property: Id(3)] string Name)
{
    /// <summary>The name of any query's rows.</summary>
    public const string QueryName = "the query";
}

/// <summary>One side of a split or fold, or the rows that have a value in a column.</summary>
/// <param name="RandomState">Scikit-learn's <c>random_state</c>, for a random split.</param>
/// <param name="TestSize">The fraction of test rows if below 1, otherwise their count.</param>
/// <param name="IsTest">Whether this is the test set.</param>
/// <param name="Column">The column that must have a value or, for a split or fold, the column to stratify by.</param>
/// <param name="Folds">The number of folds; 0 for other selections.</param>
/// <param name="Fold">The test fold.</param>
/// <param name="IsInOrder">Whether the test set is the last rows instead of a random sample.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RowSelection")]
internal sealed record RowSelection(
    [property: Id(0)] uint RandomState,
    [property: Id(1)] double TestSize,
    [property: Id(2)] bool IsTest,
    [property: Id(3)] string? Column = null,
    [property: Id(4)] int Folds = 0,
    [property: Id(5)] int Fold = 0,
    [property: Id(6)] bool IsInOrder = false)
{
    /// <summary>The column whose equal values stay together: a time if <see cref="IsInOrder"/>, and otherwise a group.</summary>
    [Id(7)]
    public string? By { get; init; }
}

/// <summary>The status of a task.</summary>
/// <param name="Version">Increases whenever the driver updates the status.</param>
/// <param name="Progress">The current step.</param>
/// <param name="Result">The result, if the task has succeeded.</param>
/// <param name="Error">The error message, if the task has failed.</param>
/// <param name="IsUnknown">Whether the silo does not have the task, so the caller must resend it.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningAnswer")]
internal sealed record LearningAnswer(
    [property: Id(0)] long Version,
    [property: Id(1)] TrainingProgress? Progress = null,
    [property: Id(2)] LearningResult? Result = null,
    [property: Id(3)] string? Error = null,
    [property: Id(4)] bool IsUnknown = false);

/// <summary>The result of a task.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningResult")]
internal abstract record LearningResult;

/// <summary>The result of a <see cref="ReadTask"/>.</summary>
/// <remarks>Only the build that wrote <c>Source</c> can open it.</remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ReadResult")]
internal sealed record ReadResult([property: Id(0)] byte[] Source, [property: Id(1)] TableSchema Schema, [property: Id(2)] long Rows)
    : LearningResult;

/// <summary>The result of a <see cref="FitTask"/> or <see cref="OpenTask"/>.</summary>
/// <param name="Model">The model as an ONNX file.</param>
/// <param name="Report">The training report.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.FitResult")]
internal sealed record FitResult([property: Id(0)] byte[] Model, [property: Id(1)] ModelReport Report) : LearningResult;

/// <summary>A <see cref="FitResult"/> whose model the client reads in pieces.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LargeFitResult")]
internal sealed record LargeFitResult([property: Id(0)] int Length, [property: Id(1)] ModelReport Report) : LearningResult;

/// <summary>The result of a <see cref="StateDictTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StateDictResult")]
internal sealed record StateDictResult([property: Id(0)] byte[] File) : LearningResult;

/// <summary>The result of a <see cref="CountTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.CountResult")]
internal sealed record CountResult([property: Id(0)] long Rows) : LearningResult;

/// <summary>The result of a <see cref="ScoreTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ScoreResult")]
internal sealed record ScoreResult([property: Id(0)] ModelScore Score) : LearningResult;

/// <summary>The result of a <see cref="PredictTask"/>, in row order. A classifier's predictions are class indexes.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictResult")]
internal sealed record PredictResult([property: Id(0)] double[] Values, [property: Id(1)] int Width, [property: Id(2)] string[] Warnings)
    : LearningResult;
