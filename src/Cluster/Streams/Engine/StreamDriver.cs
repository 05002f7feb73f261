using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>What a driver needs of the cluster. A call to a silo is repeated until it is answered or the silo is gone.</summary>
internal interface IStreamSilos
{
    /// <summary>The silos that are there now, in a fixed order.</summary>
    IReadOnlyList<string> Active { get; }

    /// <summary>Whether the stream is to stop behind the next epoch.</summary>
    bool IsStopping { get; }

    /// <summary>Stores the record. False when another driver has stored one since.</summary>
    Task<bool> SaveAsync(StreamRecord record);

    /// <summary>Deletes documents that nothing needs. Failures are not the driver's business.</summary>
    Task DeleteAsync(IReadOnlyList<string> documents);

    /// <summary>The parts of all sources, without positions.</summary>
    Task<IReadOnlyList<AssignedPart>> FindPartsAsync();

    /// <summary>The last epoch that the sinks have, from this stream or an earlier one of its name; or 0.</summary>
    Task<long> LastPublishedAsync();

    /// <summary>Hands a record's results or dead letters to the sinks, again and again until they have them or refuse some.</summary>
    /// <returns>Whether another driver has taken over, and the results to set aside before the next attempt.</returns>
    Task<(bool IsReplaced, Refusal? Refusal)> PublishAsync(StreamRecord record, bool letters);

    /// <summary>Begins a run on a silo. It is not open when the silo is gone, or follows a later run.</summary>
    Task<ShareAnswer> OpenAsync(string silo, StreamShare share);

    /// <summary>Ends an epoch on a silo. Null when the silo is gone, or is not in the run.</summary>
    Task<EpochReport?> EndAsync(string silo, EpochEnd end);

    /// <summary>Ends when one of these silos is gone.</summary>
    Task LeftAsync(IReadOnlyList<string> silos);

    /// <summary>Waits until the next epoch is to end, or something else is to be done.</summary>
    Task PaceAsync();
}

/// <summary>
/// Drives a stream from epoch to epoch. The order is what makes each event count once: all silos have stored the epoch; the record is
/// stored, which commits it; the results are published; the next epoch ends. Whatever goes wrong on the way, the silos go back to the last
/// committed epoch, in a new run.
/// </summary>
/// <param name="record">The record as it was read.</param>
/// <param name="silos">The cluster.</param>
/// <param name="rules">The rules.</param>
internal sealed class StreamDriver(StreamRecord record, IStreamSilos silos, StreamRules rules)
{
    /// <summary>After so many attempts that broke off in the same place, the stream fails.</summary>
    public const int MostFailures = 4;

    /// <summary>After so many epochs an attempt has got on.</summary>
    private const int EpochsOfSuccess = 10;

    /// <summary>A silo may still hold its state of the sinks' last epoch, and must not take that for the stored state.</summary>
    private const long EpochsPastSinks = 1_000_000;

    private readonly HashSet<string> _assigned = [];
    private readonly HashSet<string> _olderSilos = [];
    private bool _hasAskedSinks = record.Run == 0;
    private StreamRecord _saved = record;
    private int[] _owners = [];
    private Task _left = Task.CompletedTask;
    private Watermarks _watermarks = record.Watermarks;
    private WatermarkGate _watermarkGate = new();
    private int _epochs;

    /// <summary>The stream as it is now. Epochs in which nothing happened are not stored.</summary>
    public StreamRecord Record { get; private set; } = record;

    /// <summary>What the silos reported of the last epoch.</summary>
    public IReadOnlyList<EpochReport> Reports { get; private set; } = [];

    /// <summary>Drives until the stream has stopped or failed, or another driver has taken over.</summary>
    public async Task RunAsync()
    {
        for (var next = Next.Run; next != Next.End;)
        {
            next = next == Next.Run ? await BeginAsync().ConfigureAwait(false) : await EndEpochAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Begins a run: all silos go back to the last committed epoch.</summary>
    private async Task<Next> BeginAsync()
    {
        string[] active = [.. silos.Active];
        if (active.Length == 0)
        {
            await silos.PaceAsync().ConfigureAwait(false);
            return Next.Run;
        }

        var abandoned = _saved.Abandoned.ToList();
        var epoch = Record.Run == 0 ? await silos.LastPublishedAsync().ConfigureAwait(false) : Record.Epoch;
        if (!await SaveAsync(Record with { Run = Record.Run + 1, Silos = active, Epoch = epoch }).ConfigureAwait(false))
        {
            return Next.End;
        }

        await silos.DeleteAsync(abandoned).ConfigureAwait(false);

        // The driver before may have committed the epoch and died.
        if (rules.PublishesAnew && !await PublishAsync().ConfigureAwait(false))
        {
            return Next.End;
        }

        if (!await PassSinksAsync().ConfigureAwait(false))
        {
            return Next.End;
        }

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
        var keepsOrder = !_olderSilos.Overlaps(active);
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
            KeepsOrder = keepsOrder,
        }))).ConfigureAwait(false);

        // A silo of an earlier release writes no stamps, so the others need a run in which they expect none.
        _olderSilos.UnionWith(active.Where((_, i) => answers[i] is { IsOpen: true, CanKeepOrder: false }));
        return answers.Select(answer => answer.Error).FirstOrDefault(error => error is not null) is { } failure
            ? await FailAsync(failure).ConfigureAwait(false)
            : answers.All(answer => answer.IsOpen && (answer.CanKeepOrder || !keepsOrder)) ? Next.Epoch : Next.Run;
    }

    /// <summary>
    /// After a restore the record is older than what the sinks have, and they would drop each new epoch up to their last one. The stream
    /// goes on above it. A driver that merely was replaced finds the same, and cannot save.
    /// </summary>
    private async Task<bool> PassSinksAsync()
    {
        var published = _hasAskedSinks ? 0 : await silos.LastPublishedAsync().ConfigureAwait(false);
        _hasAskedSinks = true;
        return published <= Record.Epoch
            || await SaveAsync(Record with { Epoch = published + EpochsPastSinks, Results = [] }).ConfigureAwait(false);
    }

    private async Task<Next> EndEpochAsync()
    {
        await silos.PaceAsync().ConfigureAwait(false);
        var isStopping = silos.IsStopping;
        if (!silos.Active.SequenceEqual(Record.Silos))
        {
            return Next.Run;
        }

        var epoch = Record.Epoch + 1;
        var watermarks = _watermarks;
        var parts = await NewPartsAsync().ConfigureAwait(false);
        var loading = _epochs == 0 ? null : Reports.SelectMany(report => report.Loading ?? []).Distinct().ToArray();
        var answers = Record.Silos.Select((silo, i) => silos.EndAsync(
            silo, new(Record.Run, epoch, watermarks.All, parts[i], _saved.DocumentOf(i), watermarks.Slots) { Loading = loading })).ToList();

        for (var waiting = answers.ToList(); waiting.Count > 0;)
        {
            // Without one silo, even if it has answered, the others may wait for its marks in vain.
            if (await Task.WhenAny([_left, .. waiting]).ConfigureAwait(false) is not Task<EpochReport?> answered)
            {
                return Next.Run;
            }

            waiting.Remove(answered);
            var answer = await answered.ConfigureAwait(false);
            if (answer is not { Error: null })
            {
                return answer is null ? Next.Run : await FailAsync(answer.Error!, answer.Held).ConfigureAwait(false);
            }
        }

        var reports = (await Task.WhenAll(answers).ConfigureAwait(false)).OfType<EpochReport>().ToList();
        Reports = reports;
        var next = Record.With(epoch, watermarks, _owners, reports);
        next = ++_epochs == EpochsOfSuccess ? next with { Failures = 0, Error = null } : next;
        _watermarks = _watermarkGate.Next(watermarks, reports);
        if (!rules.CommitsFirst)
        {
            await silos.PublishAsync(next, letters: false).ConfigureAwait(false);
        }

        // The first empty epoch is stored to say that the results before it are published.
        if (reports.TrueForAll(report => report.IsEmpty) && _saved.Results.Count == 0 && !isStopping)
        {
            Record = next;
            return Next.Epoch;
        }

        if (!await SaveAsync(next).ConfigureAwait(false) || !await PublishAsync().ConfigureAwait(false))
        {
            return Next.End;
        }

        if (!isStopping)
        {
            return Next.Epoch;
        }

        await SaveAsync(Record with { Phase = StreamPhase.Stopped, Results = [] }).ConfigureAwait(false);
        return Next.End;
    }

    /// <summary>Counts a failure of the pipeline. One too many ends the stream at its last epoch.</summary>
    private async Task<Next> FailAsync(string error, HeldEvent? held = null)
    {
        var failures = Record.Failures + 1;
        var isOver = failures >= MostFailures;
        var phase = isOver ? StreamPhase.Failed : StreamPhase.Running;
        var next = Record with { Failures = failures, Error = error, Held = held, Results = [], Phase = phase };
        if (!await SaveAsync(next).ConfigureAwait(false) || isOver)
        {
            return Next.End;
        }

        await silos.PaceAsync().ConfigureAwait(false);
        return Next.Run;
    }

    /// <summary>
    /// Publishes the results, and then the dead letters. The record is stored in between: a driver that was replaced may find the results
    /// published, and does not know which of them its successor has set aside.
    /// </summary>
    private async Task<bool> PublishAsync()
    {
        if (Record.Results.Count == 0)
        {
            return true;
        }

        return await PublishAsync(letters: false).ConfigureAwait(false) && (!Record.HasLetters
            || (await SaveAsync(Record).ConfigureAwait(false) && await PublishAsync(letters: true).ConfigureAwait(false)));
    }

    /// <summary>What a sink refuses is stored before the sink gets the rest, since it will not refuse an epoch that it has.</summary>
    private async Task<bool> PublishAsync(bool letters)
    {
        while (true)
        {
            var (isReplaced, refusal) = await silos.PublishAsync(Record, letters).ConfigureAwait(false);
            if (refusal is null || !await SaveAsync(Record.With(refusal)).ConfigureAwait(false))
            {
                return refusal is null && !isReplaced;
            }
        }
    }

    private async Task<bool> SaveAsync(StreamRecord next)
    {
        if (!await silos.SaveAsync(next).ConfigureAwait(false))
        {
            return false;
        }

        var unneeded = _saved.Documents.Except(next.Documents).ToList();
        (_saved, Record) = (next, next);
        if (unneeded.Count > 0)
        {
            await silos.DeleteAsync(unneeded).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>The parts that no silo reads yet, for each silo those that it is to read.</summary>
    private async Task<AssignedPart[][]> NewPartsAsync()
    {
        var parts = Record.Silos.Select(_ => new List<AssignedPart>()).ToArray();

        // A part that is no longer found may have an end that nobody has read, as a log has that was rotated while the stream stood.
        foreach (var part in (await silos.FindPartsAsync().ConfigureAwait(false)).Concat(Record.Parts.Keys.Select(AssignedPart.Of)))
        {
            if (_assigned.Add(part.Key))
            {
                parts[_assigned.Count % parts.Length].Add(part with { Position = Record.Parts.GetValueOrDefault(part.Key) });
            }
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
