using Orleans.Concurrency;

namespace Cluster.Learning.Protocol;

/// <summary>
/// Drives one piece of work over a table; the key is made for it. What it does depends on the task alone, so another silo can begin anew
/// when its silo has died, and comes to the same result.
/// </summary>
[Alias("Cluster.Learning.ILearningGrain")]
internal interface ILearningGrain : IGrainWithGuidKey
{
    /// <summary>
    /// Begins the task unless it runs, and tells how it stands: at once when it has gone on since <paramref name="seen"/>, and after
    /// <paramref name="wait"/> in any case. Work that nobody asks for any more is stopped.
    /// </summary>
    /// <param name="task">What to do; null when it was told before. The answer says when it must be told again.</param>
    /// <param name="seen">
    /// The last version that the caller has seen; -1 for none. A driver that is told a task of which there was one goes on where that one's
    /// driver ended.
    /// </param>
    /// <param name="wait">How long to wait for news.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    [Alias("Run"), Idempotent, AlwaysInterleave]
    Task<LearningAnswer> RunAsync(LearningTask? task, long seen, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Receives the next piece of the model of a <see cref="LargeModelTask"/>.</summary>
    [Alias("WriteModel"), Idempotent, AlwaysInterleave]
    Task WriteModelAsync(int length, int offset, [Immutable] byte[] piece, CancellationToken cancellationToken);

    /// <summary>A piece of the model of a <see cref="LargeFitResult"/>; null if this silo does not have it.</summary>
    [Alias("ReadModel"), Idempotent, AlwaysInterleave]
    Task<byte[]?> ReadModelAsync(int offset, CancellationToken cancellationToken);

    /// <summary>Stops the work, if it runs.</summary>
    [Alias("Cancel"), Idempotent, AlwaysInterleave]
    Task CancelAsync(CancellationToken cancellationToken);
}

/// <summary>Knows the trainings of all silos.</summary>
[Alias("Cluster.Learning.ITrainingListGrain")]
internal interface ITrainingListGrain : IGrainWithIntegerKey
{
    /// <summary>The trainings that silos remember, the newest first.</summary>
    [Alias("List"), Idempotent]
    Task<IReadOnlyList<TrainingStatus>> ListAsync(CancellationToken cancellationToken);
}

/// <summary>What to do.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningTask")]
internal abstract record LearningTask;

/// <summary>A task that carries a model.</summary>
internal interface IModelTask
{
    byte[] Model { get; }

    LearningTask With(byte[] model);
}

/// <summary>A task that writes a file, for which its caller needs the right.</summary>
internal interface IOutputTask
{
    string? Output { get; }
}

/// <summary>An <see cref="IModelTask"/> without its model, which the client has sent in pieces.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LargeModelTask")]
internal sealed record LargeModelTask([property: Id(0)] LearningTask Task) : LearningTask;

/// <summary>Find out what the files of a table hold.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ReadTask")]
internal sealed record ReadTask([property: Id(0)] IReadOnlyList<string> Paths, [property: Id(1)] TableOptions Options) : LearningTask
{
    /// <summary>Set if the only path is a folder of images. An earlier silo ignores this, and refuses the files as binary.</summary>
    [Id(2)]
    public ImageOptions? Images { get; init; }

    /// <summary>Likewise for sounds.</summary>
    [Id(3)]
    public SoundOptions? Sounds { get; init; }
}

/// <summary>Train a model.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.FitTask")]
internal sealed record FitTask([property: Id(0)] TableRows Train, [property: Id(1)] string Target, [property: Id(2)] Estimator Estimator)
    : LearningTask;

/// <summary>Find out what a saved model is.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.OpenTask")]
internal sealed record OpenTask([property: Id(0)] byte[] Model) : LearningTask, IModelTask
{
    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Write the weights of a network as PyTorch does.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StateDictTask")]
internal sealed record StateDictTask([property: Id(0)] byte[] Model) : LearningTask, IModelTask
{
    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Compare what a model predicts with what a table holds.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ScoreTask")]
internal sealed record ScoreTask([property: Id(0)] TableRows Rows, [property: Id(1)] byte[] Model) : LearningTask, IModelTask
{
    /// <summary>Whether to score the probabilities as well, and to look for warnings.</summary>
    [Id(2)]
    public bool WithDetails { get; init; }

    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Predict the target of all rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictTask")]
internal sealed record PredictTask([property: Id(0)] TableRows Rows, [property: Id(1)] byte[] Model) : LearningTask, IModelTask
{
    /// <summary>Whether the result holds all probabilities or outputs of each row, one row after the other.</summary>
    [Id(2)]
    public bool WantsScores { get; init; }

    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>Some rows of a table.</summary>
/// <param name="Source">The table, in the silos' own form.</param>
/// <param name="Selections">The selections that lead to the rows, one after the other.</param>
/// <param name="Dropped">The names of columns that are left out.</param>
/// <param name="Name">The paths of the files, for people.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TableRows")]
internal sealed record TableRows(
    [property: Id(0)] byte[] Source,
    [property: Id(1)] IReadOnlyList<RowSelection> Selections,
    [property: Id(2)] IReadOnlyList<string> Dropped,
    [property: Id(3)] string Name)
{
    // A silo that forwards a call drops the fields that it does not know. This name of no column travels in one that all silos know.
    private const string NeedsRevision = "\0revision";

    /// <summary>The <see cref="ReadResult.Revision"/> of the silo that read the table.</summary>
    [Id(4)]
    public int Revision { get; init; }

    /// <summary>Whether the task had a new setting, and an earlier silo removed it on the way.</summary>
    public bool HasLostSettings => Revision == 0 && Dropped.Contains(NeedsRevision);

    /// <summary>Refuses a feature that the table's silos would ignore, and returns the rows for a task that uses it. Null passes.</summary>
    public TableRows Require(string? feature)
    {
        if (feature is not null && Revision < ReadResult.Newest)
            throw new LearningFailedException(
                $"The silo that read this table does not support {feature}. Update all silos, and read the table again.");
        return feature is null ? this : this with { Dropped = [.. Dropped, NeedsRevision] };
    }
}

/// <summary>One part of a division of rows, or the rows that have a value in a column.</summary>
/// <param name="RandomState">Scikit-learn's <c>random_state</c>, for a division at random.</param>
/// <param name="TestSize">Below 1 the share of rows to test with, else their number.</param>
/// <param name="IsTest">Whether this is the part to test with.</param>
/// <param name="Column">The column that must have a value, or of a division the one with the classes.</param>
/// <param name="Folds">Into how many folds the rows are divided; 0 for other selections.</param>
/// <param name="Fold">The fold to test with.</param>
/// <param name="IsInOrder">Whether the last rows are tested with, in place of some at random.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.RowSelection")]
internal sealed record RowSelection(
    [property: Id(0)] uint RandomState,
    [property: Id(1)] double TestSize,
    [property: Id(2)] bool IsTest,
    [property: Id(3)] string? Column = null,
    [property: Id(4)] int Folds = 0,
    [property: Id(5)] int Fold = 0,
    [property: Id(6)] bool IsInOrder = false);

/// <summary>How a task stands.</summary>
/// <param name="Version">Grows whenever the task goes on.</param>
/// <param name="Progress">The present step.</param>
/// <param name="Result">The result, once it is there.</param>
/// <param name="Error">Why there will be none.</param>
/// <param name="IsUnknown">The silo does not know the task: it must be told.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningAnswer")]
internal sealed record LearningAnswer(
    [property: Id(0)] long Version,
    [property: Id(1)] TrainingProgress? Progress = null,
    [property: Id(2)] LearningResult? Result = null,
    [property: Id(3)] string? Error = null,
    [property: Id(4)] bool IsUnknown = false);

/// <summary>What a task gives.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LearningResult")]
internal abstract record LearningResult;

/// <summary>The result of a <see cref="ReadTask"/>.</summary>
/// <remarks>
/// Only the build that wrote <c>Source</c> can open it, so <c>Revision</c> tells which settings a task on this table may have.
/// </remarks>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ReadResult")]
internal sealed record ReadResult(
    [property: Id(0)] byte[] Source, [property: Id(1)] TableSchema Schema, [property: Id(2)] long Rows, [property: Id(3)] int Revision)
    : LearningResult
{
    /// <summary>The revision of this build.</summary>
    public const int Newest = 1;
}

/// <summary>The result of a <see cref="FitTask"/> or <see cref="OpenTask"/>.</summary>
/// <param name="Model">The model as an ONNX file.</param>
/// <param name="Report">What the training found.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.FitResult")]
internal sealed record FitResult([property: Id(0)] byte[] Model, [property: Id(1)] ModelReport Report) : LearningResult;

/// <summary>A <see cref="FitResult"/> whose model the client reads in pieces.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.LargeFitResult")]
internal sealed record LargeFitResult([property: Id(0)] int Length, [property: Id(1)] ModelReport Report) : LearningResult;

/// <summary>The result of a <see cref="StateDictTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.StateDictResult")]
internal sealed record StateDictResult([property: Id(0)] byte[] File) : LearningResult;

/// <summary>The result of a <see cref="ScoreTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ScoreResult")]
internal sealed record ScoreResult([property: Id(0)] ModelScore Score) : LearningResult;

/// <summary>
/// The result of a <see cref="PredictTask"/>: a number for each row in order, which is a place among the classes for a classifier.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictResult")]
internal sealed record PredictResult([property: Id(0)] double[] Values, [property: Id(1)] int Width = 1) : LearningResult;
