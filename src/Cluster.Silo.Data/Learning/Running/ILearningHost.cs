using Cluster.Silo.Compute;
using Orleans.Services;

namespace Cluster.Learning.Running;

/// <summary>
/// Runs a silo's share of all trainings. It is addressed by silo, so a call reaches that incarnation or fails. All methods are safe to
/// retry.
/// </summary>
[Alias("Cluster.Learning.ILearningHost")]
internal interface ILearningHost : IGrainService
{
    /// <summary>Starts an order unless it is already running. Returns its result, or Running after <paramref name="wait"/>.</summary>
    [Alias("Run"), ResponseTimeout("00:00:10")]
    Task<WorkAnswer> RunAsync([Immutable] WorkOrder order, TimeSpan wait);

    /// <summary>Reads a piece of a result that was too large for one response; null if the silo no longer has it.</summary>
    [Alias("ReadResult"), ResponseTimeout("00:00:10")]
    Task<byte[]?> ReadResultAsync(Guid training, int order, int offset);

    /// <summary>Releases a training's state on this silo.</summary>
    [Alias("Close"), ResponseTimeout("00:00:05")]
    Task CloseAsync(Guid training);

    /// <summary>Stores a driver's journal entry for its successor.</summary>
    [Alias("Note"), ResponseTimeout("00:00:10")]
    Task NoteAsync([Immutable] TrainingNote note);

    /// <summary>Lists the journals that this silo holds for a training's drivers.</summary>
    [Alias("FindNotes"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<HeldNotes>> FindNotesAsync(Guid task);

    /// <summary>Reads a journal entry by zero-based index; null if it no longer exists.</summary>
    [Alias("ReadNote"), ResponseTimeout("00:00:10")]
    Task<byte[]?> ReadNoteAsync(Guid task, Guid driver, int number);

    /// <summary>The trainings that this silo drives or drove, the newest first.</summary>
    [Alias("ListTrainings"), ResponseTimeout("00:00:05")]
    Task<IReadOnlyList<TrainingStatus>> ListTrainingsAsync();

    /// <summary>Deletes all journal entries of a training.</summary>
    [Alias("ForgetNotes"), ResponseTimeout("00:00:05")]
    Task ForgetNotesAsync(Guid task);
}

/// <summary>A driver's journal entry. It may reference objects in earlier entries.</summary>
/// <param name="Task">The training.</param>
/// <param name="Driver">The driver. A training gets a new one when its silo fails.</param>
/// <param name="Rounds">How many rounds are done.</param>
/// <param name="Steps">The packed steps.</param>
/// <param name="IsWhole">Whether the entry has all steps and replaces the earlier entries.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.TrainingNote")]
internal sealed record TrainingNote(
    [property: Id(0)] Guid Task, [property: Id(1)] Guid Driver, [property: Id(2)] int Rounds, [property: Id(3)] byte[] Steps, [property: Id(
        4)] bool IsWhole);

/// <summary>A summary of one driver's journal.</summary>
/// <param name="Driver">The driver.</param>
/// <param name="Rounds">The number of rounds completed as of the last entry.</param>
/// <param name="Count">The number of entries.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.HeldNotes")]
internal sealed record HeldNotes([property: Id(0)] Guid Driver, [property: Id(1)] int Rounds, [property: Id(2)] int Count);

/// <summary>Units of work for one silo.</summary>
/// <param name="Training">The training that they belong to.</param>
/// <param name="Number">The number of the order in the training.</param>
/// <param name="Work">The packed <see cref="Running.Work"/>; null once the silo has it.</param>
/// <param name="Units">The numbers of the units.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.WorkOrder")]
internal sealed record WorkOrder(
    [property: Id(0)] Guid Training, [property: Id(1)] int Number, [property: Id(2)] byte[]? Work, [property: Id(3)] int[] Units)
{
    /// <summary>The silos to relay the order to.</summary>
    [Id(4)]
    public WorkShare[]? Others { get; init; }

    /// <summary>The user's code that the units call, or null.</summary>
    [Id(5)]
    public CodeWork? Code { get; init; }
}

/// <summary>The units of an order that are assigned to one silo.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.WorkShare")]
internal sealed record WorkShare([property: Id(0)] SiloAddress Silo, [property: Id(1)] int[] Units);

/// <summary>The status of an order.</summary>
/// <param name="State">Whether it is done.</param>
/// <param name="Result">The packed, merged result of all units; null if they produced none.</param>
/// <param name="Error">Why it failed.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.WorkAnswer")]
internal sealed record WorkAnswer(
    [property: Id(0)] WorkState State, [property: Id(1)] byte[]? Result = null, [property: Id(2)] string? Error = null)
{
    /// <summary>The length of a result that the driver must read in pieces; else 0.</summary>
    [Id(3)]
    public int Length { get; init; }

    /// <summary>The units of <see cref="WorkOrder.Others"/> that the result lacks.</summary>
    [Id(4)]
    public int[]? Undone { get; init; }
}

/// <summary>The state of an order on a silo.</summary>
internal enum WorkState
{
    Running,

    /// <summary>The silo does not know the order. Resend it in full.</summary>
    Unknown,

    /// <summary>The silo lacks objects from the training's earlier orders. Resend them.</summary>
    Incomplete,

    Done,

    /// <summary>The order failed, and would fail on another silo too.</summary>
    Failed,

    /// <summary>The silo runs another version of the program and cannot take part.</summary>
    OtherVersion,
}
