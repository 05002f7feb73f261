using Cluster.Silo.Compute;
using Microsoft.Extensions.Logging;

namespace Cluster.Learning.Running;

/// <summary>
/// Runs a silo's share of all trainings. Its state is accessed only on its own scheduler. The silo's data workers do the work.
/// </summary>
internal sealed class LearningHost(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, LearningServices services, HostedTrainings local, CodeWorkers workers)
    : GrainService(id, silo, loggers), ILearningHost
{
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(30);

    /// <summary>A training is dropped if its driver makes no call for this long. A returning driver resends everything.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How long unused blocks stay cached.</summary>
    private static readonly TimeSpan KeepBlocks = TimeSpan.FromMinutes(10);

    /// <summary>How long a driver's notes are kept after its last one. A round over a large table can be slow.</summary>
    private static readonly TimeSpan KeepNotes = TimeSpan.FromHours(1);

    private readonly IsolatedWork<HostedTrainings> _trainings = new(workers, local, services.Time);
    private readonly Dictionary<Guid, List<DriverNotes>> _notes = [];

    public override async Task Start()
    {
        await base.Start();
        RegisterGrainTimer(
            _ =>
            {
                local.DropIdle(IdleTimeout);
                _trainings.CloseIdle(IdleTimeout);
                foreach (var (task, _) in _notes
                    .Where(notes => notes.Value.TrueForAll(driver => services.Time.GetElapsedTime(driver.LastCall) > KeepNotes))
                    .ToList())
                {
                    _notes.Remove(task);
                }
                services.Blocks.RemoveUnused(KeepBlocks);
                return Task.CompletedTask;
            },
            SweepPeriod,
            SweepPeriod);
    }

    public override Task Stop()
    {
        local.DropIdle(TimeSpan.MinValue);
        return base.Stop();
    }

    public Task<WorkAnswer> RunAsync(WorkOrder order, TimeSpan wait) => order.Code is not { } code
        ? local.RunAsync(order, wait)
        : _trainings.OpenAsync(
            $"{order.Training}", code, turn: 0, host => host.RunAsync(order, wait),
            blame => new WorkAnswer(blame is null ? WorkState.Unknown : WorkState.Failed, Error: blame));

    public Task<byte[]?> ReadResultAsync(Guid training, int order, int offset) =>
        _trainings.CallAsync($"{training}", host => host.ReadResultAsync(training, order, offset), null);

    public Task CloseAsync(Guid training)
    {
        _ = local.DropAsync($"{training}");
        return _trainings.CloseAsync($"{training}", turn: 0);
    }

    public Task NoteAsync(TrainingNote note)
    {
        if (!_notes.TryGetValue(note.Task, out var drivers))
            _notes.Add(note.Task, drivers = []);
        if (drivers.Find(driver => driver.Driver == note.Driver) is not { } notes)
            drivers.Add(notes = new DriverNotes(note.Driver));
        if (note.IsWhole)
            notes.Steps.Clear();
        notes.Steps.Add(note.Steps);
        (notes.Rounds, notes.LastCall) = (note.Rounds, services.Time.GetTimestamp());
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<HeldNotes>> FindNotesAsync(Guid task) =>
        Task.FromResult<IReadOnlyList<HeldNotes>>(
            [.. _notes.GetValueOrDefault(task, []).Select(driver => new HeldNotes(driver.Driver, driver.Rounds, driver.Steps.Count))]);

    public Task<byte[]?> ReadNoteAsync(Guid task, Guid driver, int number) =>
        Task.FromResult(_notes.GetValueOrDefault(task, []).Find(notes => notes.Driver == driver) is { } notes && number < notes.Steps.Count
            ? notes.Steps[number]
            : null);

    public Task<IReadOnlyList<TrainingStatus>> ListTrainingsAsync() => Task.FromResult(services.Trainings.List());

    public Task ForgetNotesAsync(Guid task)
    {
        _notes.Remove(task);
        return Task.CompletedTask;
    }

    /// <summary>The journal of a driver on another silo.</summary>
    private sealed class DriverNotes(Guid driver)
    {
        public Guid Driver { get; } = driver;

        public List<byte[]> Steps { get; } = [];

        public int Rounds { get; set; }

        public long LastCall { get; set; }
    }
}
