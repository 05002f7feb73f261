using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The driver's interface to the cluster. A call to a silo is retried until the silo responds or leaves.</summary>
internal interface IStreamSilos
{
    /// <summary>The active silos, in a stable order.</summary>
    IReadOnlyList<string> Active { get; }

    /// <summary>Whether the stream should stop after the next epoch.</summary>
    bool IsStopping { get; }

    /// <summary>Whether a silo has crashed, and not left gracefully.</summary>
    bool HasCrashed(string silo) => false;

    /// <summary>Stores the record. False when another driver has stored one since.</summary>
    Task<bool> SaveAsync(StreamRecord record);

    /// <summary>Deletes obsolete documents on a best-effort basis.</summary>
    Task DeleteAsync(IReadOnlyList<string> documents);

    /// <summary>The parts of all sources, without positions.</summary>
    Task<IReadOnlyList<AssignedPart>> FindPartsAsync();

    Task<SinkEpochs> LastPublishedAsync();

    /// <summary>Publishes a record's results or dead letters. Retries until the sinks accept them all or reject some.</summary>
    /// <returns>Whether another driver has taken over, and the results to set aside before the next attempt.</returns>
    Task<(bool IsReplaced, Refusal? Refusal)> PublishAsync(StreamRecord record, bool letters);

    /// <summary>Starts a run on a silo. The run is not opened if the silo is gone or has joined a later run.</summary>
    Task<ShareAnswer> OpenAsync(string silo, StreamShare share);

    /// <summary>Ends an epoch on a silo. Null when the silo is gone, or is not in the run.</summary>
    Task<EpochReport?> EndAsync(string silo, EpochEnd end);

    /// <summary>Completes when one of the given silos leaves the cluster.</summary>
    Task LeftAsync(IReadOnlyList<string> silos);

    /// <summary>Waits until the next epoch should end, a silo leaves or a stop is requested.</summary>
    Task WaitForEpochAsync();
}

/// <summary>
/// Drives a stream from epoch to epoch. Exactly-once processing relies on this order: all silos store the epoch, the driver commits it by
/// storing the record, the results are published, and only then the next epoch ends. After any failure, a new run starts and the silos roll
/// back to the last committed epoch.
/// </summary>
/// <param name="record">The stored record.</param>
/// <param name="silos">The silos and sinks.</param>
/// <param name="rules">The rules of the protocol.</param>
/// <param name="restore">The ID of the cluster's last restore, or null.</param>
internal sealed class StreamDriver(StreamRecord record, IStreamSilos silos, StreamRules rules, string? restore = null)
{
    /// <summary>The stream fails after this many failed runs without sufficient progress.</summary>
    public const int MaxFailures = 4;

    /// <summary>A run that completes this many epochs resets the failure count.</summary>
    private const int EpochsOfSuccess = 10;

    /// <summary>From this epoch of a run on, its windows have had their chance to close, and so to end a silo.</summary>
    private const int EpochsWithoutCrash = 3;

    /// <summary>The epochs to skip after a restore, so that no silo mistakes the state in its memory for the stored state.</summary>
    private const long EpochsPastSinks = 1_000_000;

    private readonly HashSet<string> _assigned = [];
    private bool _hasAskedSinks = record.Run == 0;
    private StreamRecord _saved = record;
    private int[] _owners = [];
    private Task _left = Task.CompletedTask;
    private Watermarks _watermarks = record.Watermarks;
    private WatermarkGate _watermarkGate = new();
    private int _epochs;

    /// <summary>The current record. It can be ahead of the stored one, because empty epochs are not stored.</summary>
    public StreamRecord Record { get; private set; } = record;

    /// <summary>The silos' reports for the last epoch.</summary>
    public IReadOnlyList<EpochReport> Reports { get; private set; } = [];

    /// <summary>Drives until the stream has stopped or failed, or another driver has taken over.</summary>
    public async Task RunAsync()
    {
        for (var next = Next.Run; next != Next.End;)
            next = next == Next.Run ? await BeginAsync().ConfigureAwait(false) : await EndEpochAsync().ConfigureAwait(false);
    }

    /// <summary>Fails the stream after <see cref="RunAsync"/> has thrown. The last epoch's results stay, as a sink may lack them.</summary>
    public Task AbortAsync(string error) => SaveAsync(Record with { Phase = StreamPhase.Failed, Error = error });

    /// <summary>Starts a run, in which all silos roll back to the last committed epoch.</summary>
    private async Task<Next> BeginAsync()
    {
        string[] active = [.. silos.Active];
        if (active.Length == 0)
        {
            await silos.WaitForEpochAsync().ConfigureAwait(false);
            return Next.Run;
        }

        var abandoned = _saved.Abandoned.ToList();
        var start = Record.Run > 0
            ? Record
            : Record with { Epoch = (await silos.LastPublishedAsync().ConfigureAwait(false)).Any, Restore = restore };
        start = Array.Exists(Record.Silos, silos.HasCrashed) ? start with { Crashes = start.Crashes + 1 } : start;
        if (start.Crashes >= MaxFailures)
        {
            var error = $"A silo has crashed {start.Crashes} times while it ran this stream, without progress in between. It may be "
                + "the cause, as by a stack overflow in code that is compiled into the silos. Their standard error has the reason.";
            await SaveAsync(start with { Phase = StreamPhase.Failed, Error = error }).ConfigureAwait(false);
            return Next.End;
        }

        if (!await SaveAsync(start with { Run = Record.Run + 1, Silos = active }).ConfigureAwait(false))
            return Next.End;

        await silos.DeleteAsync(abandoned).ConfigureAwait(false);

        // The previous driver may have crashed between committing the epoch and publishing it.
        if (rules.RepublishesLastEpoch && !await PublishAsync().ConfigureAwait(false))
            return Next.End;

        if (!await PassSinksAsync().ConfigureAwait(false))
            return Next.End;

        var shares = KeyGroups.Share(
            Record.State.ToDictionary(stored => stored.Silo, IReadOnlyList<int> (stored) => stored.Groups), active);
        _owners =
            [.. Enumerable.Range(0, KeyGroups.Count).Select(group => shares.Index().First(share => share.Item.Contains(group)).Index)];
        _watermarks = Record.Watermarks;
        _watermarkGate = new();
        _epochs = 0;
        _assigned.Clear();
        _left = silos.LeftAsync(active);
        var parts = await NewPartsAsync().ConfigureAwait(false);
        var answers = await Task.WhenAll(active.Select((silo, i) => silos.OpenAsync(silo, new StreamShare
        {
            Run = Record.Run,
            Index = i,
            Silos = active,
            Owners = _owners,
            Epoch = Record.Epoch,
            Watermark = Record.Watermark,
            State = Record.State,
            Parts = parts[i],
            SlotWatermarks = Record.SlotWatermarks,
            Rewound = Record.Rewound,
            Rebuilds = !Record.IsRebuilt,
            Skipped = Record.Skipped,
        }))).ConfigureAwait(false);

        if (answers.FirstOrDefault(answer => answer.Error is not null) is { } failed)
            return await FailAsync(failed.Error!, failed.IsFatal).ConfigureAwait(false);

        return answers.All(answer => answer.IsOpen) ? Next.Epoch : Next.Run;
    }

    /// <summary>
    /// After a restore, the sinks are ahead of the record and would drop new epochs as duplicates. The stream therefore skips past their
    /// last epoch. If a sink would then get results twice, the stream fails until the user agrees. A replaced driver also finds the sinks
    /// ahead, but its write fails.
    /// </summary>
    private async Task<bool> PassSinksAsync()
    {
        if (_hasAskedSinks)
            return true;

        var sinks = await silos.LastPublishedAsync().ConfigureAwait(false);
        _hasAskedSinks = true;
        if (Repetitions(sinks).FirstOrDefault(repetition => !Record.Skipped.Contains(repetition.Held.Id)) is { } held)
        {
            await SaveAsync(Record with { Phase = StreamPhase.Failed, Error = held.Message, Held = held.Held, Results = [] })
                .ConfigureAwait(false);
            return false;
        }

        var passed = Record with { Restore = restore };
        if (sinks.Any > Record.Epoch)
            return await SaveAsync(passed with { Epoch = sinks.Any + EpochsPastSinks, Results = [] }).ConfigureAwait(false);

        return Record.Restore == restore || await SaveAsync(passed).ConfigureAwait(false);
    }

    private IEnumerable<HeldException> Repetitions(SinkEpochs sinks)
    {
        if (sinks.Appended > Record.Epoch)
        {
            yield return Held(
                $"the results up to epoch {sinks.Appended}",
                "It has later results than the stream's state, as after a restore. Remove them first, or the stream writes them again");
        }

        if (sinks.IsIncomplete && Record.Restore != restore)
        {
            yield return Held(
                $"the results before restore {restore}",
                "A topic may have later results than the backup, and the stream would produce them again. Prepare its consumers first");
        }

        static HeldException Held(string results, string error) => new(new DeadLetter(results, "a sink", error), needsSkip: true);
    }

    private async Task<Next> EndEpochAsync()
    {
        await silos.WaitForEpochAsync().ConfigureAwait(false);
        var isStopping = silos.IsStopping;
        if (!silos.Active.SequenceEqual(Record.Silos))
            return Next.Run;

        var epoch = Record.Epoch + 1;
        var watermarks = _watermarks;
        var parts = await NewPartsAsync().ConfigureAwait(false);
        var loading = _epochs == 0 ? null : Reports.SelectMany(report => report.Loading ?? []).Distinct().ToArray();
        var answers = Record.Silos.Select((silo, i) => silos.EndAsync(
            silo, new(Record.Run, epoch, watermarks.All, parts[i], _saved.DocumentOf(i), watermarks.Slots) { Loading = loading })).ToList();

        for (var waiting = answers.ToList(); waiting.Count > 0;)
        {
            // If a silo leaves, even after it has responded, the others may wait forever for its markers.
            if (await Task.WhenAny([_left, .. waiting]).ConfigureAwait(false) is not Task<EpochReport?> answered)
                return Next.Run;

            waiting.Remove(answered);
            var answer = await answered.ConfigureAwait(false);
            if (answer is not { Error: null })
                return answer is null ? Next.Run : await FailAsync(answer.Error!, answer.IsFatal, answer.Held).ConfigureAwait(false);
        }

        var reports = (await Task.WhenAll(answers).ConfigureAwait(false)).OfType<EpochReport>().ToList();
        Reports = reports;
        var next = Record.With(epoch, watermarks, _owners, reports);
        next = ++_epochs == EpochsOfSuccess ? next with { Failures = 0, Error = null } : next;
        var hasProgress = reports.Exists(report => report.Events > 0) || reports.TrueForAll(report => report.HasCaughtUp);
        next = hasProgress && _epochs >= EpochsWithoutCrash ? next with { Crashes = 0 } : next;
        _watermarks = _watermarkGate.Next(watermarks, reports);
        if (!rules.CommitsFirst)
            await silos.PublishAsync(next, letters: false).ConfigureAwait(false);

        // The first empty epoch is stored, to record that the previous results are published.
        var completes = Record.IsFilling && reports.TrueForAll(report => report.HasCaughtUp);
        var hasNothingToStore = reports.TrueForAll(report => report.IsEmpty) && _saved.Results.Count == 0;
        var mustStore = isStopping || completes || next.Crashes != _saved.Crashes;
        if (hasNothingToStore && !mustStore)
        {
            Record = next;
            return Next.Epoch;
        }

        if (!await SaveAsync(next).ConfigureAwait(false) || !await PublishAsync().ConfigureAwait(false))
            return Next.End;

        // Readers of a sink rely on this, so it follows the results.
        if (completes && !await SaveAsync(Record with { IsFilling = false }).ConfigureAwait(false))
            return Next.End;

        if (!isStopping)
            return Next.Epoch;

        await SaveAsync(Record with { Phase = StreamPhase.Stopped, Results = [] }).ConfigureAwait(false);
        return Next.End;
    }

    /// <summary>Counts a pipeline failure. At the limit, the stream fails at its last committed epoch.</summary>
    private async Task<Next> FailAsync(string error, bool isFatal, HeldEvent? held = null)
    {
        var failures = Record.Failures + 1;
        var isOver = isFatal || failures >= MaxFailures;
        var phase = isOver ? StreamPhase.Failed : StreamPhase.Running;
        var next = Record with { Failures = failures, Error = error, Held = held, Results = [], Phase = phase };
        if (!await SaveAsync(next).ConfigureAwait(false) || isOver)
            return Next.End;

        await silos.WaitForEpochAsync().ConfigureAwait(false);
        return Next.Run;
    }

    /// <summary>
    /// Publishes the results, and then the dead letters. Storing the record in between fences out a replaced driver. Such a driver may find
    /// the results already published, and would not know which of them its successor has set aside.
    /// </summary>
    private async Task<bool> PublishAsync()
    {
        if (Record.Results.Count == 0)
            return true;

        return await PublishAsync(letters: false).ConfigureAwait(false) && (!Record.HasLetters
            || (await SaveAsync(Record).ConfigureAwait(false) && await PublishAsync(letters: true).ConfigureAwait(false)));
    }

    /// <summary>Stores a sink's rejections before publishing the rest. A sink does not repeat them for an epoch that it has.</summary>
    private async Task<bool> PublishAsync(bool letters)
    {
        while (true)
        {
            var (isReplaced, refusal) = await silos.PublishAsync(Record, letters).ConfigureAwait(false);
            if (refusal is null || !await SaveAsync(Record.With(refusal)).ConfigureAwait(false))
                return refusal is null && !isReplaced;
        }
    }

    private async Task<bool> SaveAsync(StreamRecord next)
    {
        if (!await silos.SaveAsync(next).ConfigureAwait(false))
            return false;

        var unneeded = _saved.Documents.Except(next.Documents).ToList();
        (_saved, Record) = (next, next);
        if (unneeded.Count > 0)
            await silos.DeleteAsync(unneeded).ConfigureAwait(false);

        return true;
    }

    /// <summary>Distributes the unassigned parts over the silos, and returns each silo's new parts.</summary>
    private async Task<AssignedPart[][]> NewPartsAsync()
    {
        var parts = Record.Silos.Select(_ => new List<AssignedPart>()).ToArray();

        // A part that is no longer listed may have unread events, for example a log that was rotated while the stream was stopped.
        foreach (var part in (await silos.FindPartsAsync().ConfigureAwait(false)).Concat(Record.Parts.Keys.Select(AssignedPart.Of)))
        {
            if (_assigned.Add(part.Key))
                parts[_assigned.Count % parts.Length].Add(part with { Position = Record.Parts.GetValueOrDefault(part.Key) });
        }

        return [.. parts.Select(silo => silo.ToArray())];
    }

    private enum Next
    {
        Run,
        Epoch,
        End,
    }
}
