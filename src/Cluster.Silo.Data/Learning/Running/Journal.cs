using Cluster.Learning.Protocol;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>
/// Checkpoints the newest step of each part of a training on another silo. If the driver's silo fails, the next driver resumes from there.
/// It repeats one round, or two if the last note did not arrive.
/// </summary>
/// <param name="services">The silo's shared training services.</param>
/// <param name="task">Identifies the training. It is the same for all its drivers.</param>
internal sealed class Journal(LearningServices services, Guid task) : IAsyncDisposable
{
    /// <summary>A training sends no checkpoints before this age. For a short one, they would cost more than redoing the work.</summary>
    private readonly TimeSpan _minAge = TimeSpan.FromSeconds(services.Options.SplitBytes == 0 ? 0 : 1);

    private readonly long _began = services.Time.GetTimestamp();
    private readonly Guid _driver = Guid.NewGuid();
    private readonly SortedDictionary<int, NotedStep> _steps = [];
    private readonly HashSet<int> _unsent = [];
    private readonly KeptNumbers _kept = new();
    private readonly HashSet<SiloAddress> _holders = [];
    private SiloAddress? _holder;
    private int _known;
    private bool _isHandedOver;
    private Task _sending = Task.CompletedTask;

    /// <summary>Restores the previous driver's progress.</summary>
    public async Task RestoreAsync()
    {
        var found = await Task.WhenAll(services.Hosts.Active.Select(FindAsync));
        var best = found.SelectMany(notes => notes).OrderByDescending(notes => notes.Notes.Rounds).FirstOrDefault();
        if (best.Notes is null)
            return;
        _holders.Add(best.Silo);
        try
        {
            // Each note refers to those before it.
            var kept = new Dictionary<int, object>();
            for (var number = 0; number < best.Notes.Count;)
            {
                var note = await ReadNextAsync(0);
                if (note?.Length == sizeof(int))
                    note = await Pieces.ReadAsync(BitConverter.ToInt32(note), ReadNextAsync);
                if (note is null)
                    break;
                foreach (var step in (await Task.Run(() => LearningServices.Packer.FromBytes<NotedSteps>(note, null, kept))).Steps)
                    _steps[step.Part] = step;

                Task<byte[]?> ReadNextAsync(int _) => services.Hosts.At(best.Silo).ReadNoteAsync(task, best.Notes.Driver, number++);
            }
        }
        catch (Exception e) when (e is OtherVersionException or OrleansException or TimeoutException or IOException)
        {
            // The steps read so far are still valid.
        }
        _unsent.UnionWith(_steps.Keys);
    }

    /// <summary>The newest step of a part of the training; null if it has not begun.</summary>
    /// <param name="part">The number of the part, in the order in which they are done.</param>
    public NotedStep? Find(int part) => _steps.GetValueOrDefault(part);

    /// <summary>Records a step. Unsent steps are sent together while the next round runs.</summary>
    public void Note(NotedStep step)
    {
        _steps[step.Part] = step;
        _unsent.Add(step.Part);
        if (_sending.IsCompleted && services.Time.GetElapsedTime(_began) >= _minAge)
            _sending = SendAsync(step.Rounds);
    }

    /// <summary>Records one of many large steps, after the previous one has arrived. The other silo keeps only the newest.</summary>
    public async Task ReplaceAsync(NotedStep step)
    {
        await _sending;
        _known = 0;
        _unsent.UnionWith(_steps.Keys);
        Note(step);
    }

    /// <summary>Leaves the notes for the next driver, instead of deleting them at the end.</summary>
    public void HandOver() => _isHandedOver = true;

    public async ValueTask DisposeAsync()
    {
        await _sending;
        if (_isHandedOver)
            return;
        await Task.WhenAll(_holders.Where(services.Hosts.IsActive).Select(silo => services.Hosts.At(silo).ForgetNotesAsync(task)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<IEnumerable<(SiloAddress Silo, HeldNotes Notes)>> FindAsync(SiloAddress silo)
    {
        try
        {
            return (await services.Hosts.At(silo).FindNotesAsync(task)).Select(notes => (silo, notes));
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            // This may be the silo that failed.
            return [];
        }
    }

    // Does not throw: a lost note only means more repeated work if the driver fails.
    private async Task SendAsync(int rounds)
    {
        if (_holder is null || !services.Hosts.IsActive(_holder))
        {
            var others = services.Hosts.Active.Where(silo => !silo.Equals(services.Here)).ToList();
            if (others.Count == 0)
                return;
            _holder = others[(int)((uint)task.GetHashCode() % (uint)others.Count)];
            _holders.Add(_holder);
            _known = 0;
            _unsent.UnionWith(_steps.Keys);
        }

        var steps = new NotedSteps([.. _unsent.Order().Select(part => _steps[part])]);
        var isWhole = _known == 0 && _unsent.Count == _steps.Count;
        _unsent.Clear();
        try
        {
            var packed = await Task.Run(() => LearningServices.Packer.ToBytes(steps, _kept, _known));
            var count = _kept.Count;
            foreach (var (number, note) in Cut(packed).Index())
                await services.Hosts.At(_holder).NoteAsync(new TrainingNote(task, _driver, rounds, note, isWhole && number == 0));
            _known = count;
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            _holder = null;
        }
    }

    // Steps that exceed a message become a note of four bytes with their length, and a note for each piece.
    private IEnumerable<byte[]> Cut(byte[] packed) => packed.Length <= services.Messages.WholeBytes
        ? [packed]
        : Enumerable.Range(0, (packed.Length - 1) / services.Messages.PieceBytes + 1)
            .Select(piece => Pieces.At(packed, piece * services.Messages.PieceBytes, services.Messages.PieceBytes))
            .Prepend(BitConverter.GetBytes(packed.Length));
}

/// <summary>A step of a training.</summary>
/// <param name="Part">The number of its part.</param>
/// <param name="Rounds">How many rounds the whole training had by then.</param>
/// <param name="Step">The next pass of the part, or its result.</param>
internal sealed record NotedStep(int Part, int Rounds, TrainingStep Step);

/// <summary>Steps that are sent together.</summary>
internal sealed record NotedSteps(NotedStep[] Steps);
