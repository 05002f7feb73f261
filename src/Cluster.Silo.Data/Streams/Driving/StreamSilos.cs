using System.Collections.Concurrent;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>Connects a stream's driver to the silos, the storage, the sources and the sinks.</summary>
internal sealed class StreamSilos(
    StoredStream stream, StreamStorage storage, StreamServices services, IClusterMembershipService membership, CancellationToken stopping)
        : IStreamSilos, IStreamDriving
{
    private const int BacklogEvents = 20_000;

    /// <summary>An epoch's length.</summary>
    private static readonly TimeSpan EpochInterval = TimeSpan.FromSeconds(1);

    /// <summary>The length while a followed database changes, unless each epoch is a commit to a table.</summary>
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The length while such tables catch up. An epoch then rewrites most files, however many changes it has.</summary>
    private static readonly TimeSpan LongInterval = TimeSpan.FromSeconds(4);

    /// <summary>For this long after a run has begun, a source may not yet have reported its backlog.</summary>
    private static readonly TimeSpan StartDuration = TimeSpan.FromSeconds(3);

    /// <summary>An epoch that takes longer to end counts as lag.</summary>
    private static readonly TimeSpan SlowEnd = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly StreamPlan _plan = stream.Plan with { StartedAt = stream.StartedAt };
    private readonly StreamDocuments _documents = services.Documents(stream.Plan.Name, stopping);
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LossLog _losses = new(stream, services);
    private readonly ConcurrentDictionary<string, HostAnswer> _overdue = [];
    private StreamSinks? _sinks;
    private StreamGraph? _graph;
    private StreamDriver? _driver;
    private List<EventInput> _inputs = [];
    private Task _deleting = Task.CompletedTask;
    private Task _left = Task.CompletedTask;
    private Exception? _problem;
    private bool _isNewRun;
    private bool _followsDatabase;
    private bool _hasShortEpochs;
    private bool _marksRows;
    private bool _isBetweenEpochs;
    private long _runBegan;
    private long _ending;
    private long _lastProgress = services.Time.GetTimestamp();

    public StreamRecord Record => _driver?.Record ?? stream.Record;

    public string? Problem => BlockingProblem ?? Troubled?.Problem;

    public HeldEvent? Held => _problem is not null ? (_problem as HeldException)?.Held
        : Trouble is { } trouble ? trouble.Held
        : Troubled?.Held;

    public bool IsStuck => BlockingProblem is not null;

    private string? BlockingProblem => _problem?.Message ?? StorageProblem ?? Trouble?.Problem;

    public bool HasFault => (Held ?? Record.Held) is not null || Reports.Any(report => report.HasFault)
        || (IsStuck && services.Time.GetElapsedTime(_lastProgress).Ticks > PartInput.FaultAfter);

    /// <summary>How long a slow epoch has been ending. Its reports do not change while a sink or a silo hangs.</summary>
    public TimeSpan Delay => !_isBetweenEpochs && services.Time.GetElapsedTime(_lastProgress) is var delay && delay > SlowEnd
        ? delay
        : TimeSpan.Zero;

    /// <summary>The progress of the last epoch that the sinks have. A record is stored before its results are published.</summary>
    public string? PublishedProgress { get; private set; }

    /// <inheritdoc cref="StreamStatus.Progress"/>
    public string? ProgressOf(StreamRecord record) => _inputs
        .Select((input, source) => input.ProgressAt(record.Parts.GetValueOrDefault(new AssignedPart(source, "changes", null).Key)))
        .FirstOrDefault(progress => progress is not null);

    public IReadOnlyDictionary<string, string>? CopyProblems => _sinks?.Open.OfType<MirrorSink>().FirstOrDefault()?.Problems;

    public DateTimeOffset Now => services.Time.GetUtcNow();

    /// <inheritdoc cref="StreamDriver.Reports"/>
    public IReadOnlyList<EpochReport> Reports => _driver?.Reports ?? [];

    /// <inheritdoc cref="StreamStatus.EpochTime"/>
    public TimeSpan EpochTime { get; private set; }

    /// <inheritdoc cref="StreamStatus.Operators"/>
    public StreamOperator[] Operators => _graph?.Describe([.. _overdue.Values.SelectMany(answer => answer.Awaited ?? [])]) ?? [];

    /// <inheritdoc cref="Outputs.DeletionCosts.AdviceFor"/>
    public string? Advice => services.DeletionCosts.AdviceFor(_plan);

    public bool IsStopping => _stop.Task.IsCompleted;

    public IReadOnlyList<string> Active => [.. services.Hosts.Active.Select(silo => silo.ToParsableString()).Order(StringComparer.Ordinal)];

    private string? StorageProblem => storage.Problem ?? _documents.Problem;

    private bool IsStarting => services.Time.GetElapsedTime(_runBegan) < StartDuration;

    /// <summary>Whether the stream has neither a snapshot, a backlog nor a failure to work off.</summary>
    private bool IsSteady => Record.Failures == 0 && ProgressOf(Record) is null && !IsStarting
        && Reports.All(report => !report.HasFault && report is not { Events: > BacklogEvents, Reading.Lag: > 0 });

    /// <summary>Whether copies work off a backlog with deletion vectors. Long epochs would only delay its end.</summary>
    private bool CatchesUpCheaply => _marksRows && Record.Failures == 0 && ProgressOf(Record) is null
        && (IsStarting || Reports.Any(report => report is { Events: > 0, Reading.Lag: > 0 }));

    private OperatorTrouble? Trouble =>
        _overdue.Values.Select(answer => answer.Trouble).OfType<OperatorTrouble>().MaxBy(trouble => trouble.Held is not null);

    private EpochReport? Troubled => Reports.Where(report => report.Problem is not null).MaxBy(report => report.Held is not null);

    /// <summary>Raised after each epoch.</summary>
    public ChangeSignal Progressed { get; } = new();

    public StreamStatus StatusOf(StoredStream current) => StreamStatuses.Of(current, this);

    public void Stop() => _stop.TrySetResult();

    public async Task DriveAsync()
    {
        _driver = new StreamDriver(stream.Record, this, StreamRules.Standard, await RepeatAsync(storage.ReadRestoreAsync));
        var code = await RepeatAsync(() => services.CodeOfAsync(stream.Plan));
        var connections = services.Connections(_plan);

        // The sinks call the properties of the user's types.
        using var culture = new CultureScope(code.Culture);
        await using var sinks = new StreamSinks(code, connections);
        (_sinks, _graph) = (sinks, new StreamGraph(code, sinks, services.Time));
        _inputs = await RepeatAsync(() => Task.FromResult(code.Sources.Select(source => source.Open(connections)).ToList()));
        _followsDatabase = code.Sources.Any(source => source.EventType == typeof(RowChange<DatabaseRow>));
        _hasShortEpochs = _followsDatabase && !code.Outputs.Any(
            output => output is { TakesDeadLetters: false, Sink: ITableOutput or MirrorOutput or SqlSink { IsTable: true } });
        _marksRows = code.Outputs.Any(output => output.Sink is MirrorOutput { DeletionVectors: true });

        // The driver holds only the results of one epoch, so the watch never stops it.
        using var memory = services.WatchMemory(_plan, measure: () => 0);
        try
        {
            await _driver.RunAsync();
        }
        catch (Exception e) when (memory.Explain(e) is { } error)
        {
            services.Logger.PipelineFailed(e, _plan.Name);
            await _driver.AbortAsync(error);
        }
        finally
        {
            services.DeletionCosts.Forget(_plan);
        }

        await _deleting;
        if (Record.Phase != StreamPhase.Running)
            await CloseAsync();
    }

    /// <summary>Ends the silos' shares of a stream that no longer runs.</summary>
    public Task CloseAsync() => Task.WhenAll(Active.Select(CloseAsync));

    public bool HasCrashed(string silo) => membership.HasCrashed(silo);

    public Task<bool> SaveAsync(StreamRecord record) => storage.WriteAsync(stream with { Record = record }, stopping);

    /// <summary>A full snapshot frees hundreds of documents, which would delay a short epoch. The next deletion waits instead.</summary>
    public async Task DeleteAsync(IReadOnlyList<string> documents)
    {
        await _deleting;
        _deleting = Task.Run(() => _documents.DeleteAsync(documents));
        await (_hasShortEpochs ? Task.CompletedTask : _deleting);
    }

    public Task<IReadOnlyList<AssignedPart>> FindPartsAsync() => RepeatAsync<IReadOnlyList<AssignedPart>>(async () =>
    {
        var parts = await EventInput.FindPartsAsync(_inputs, stopping);
        foreach (var part in parts.Where(part => Record.Parts.ContainsKey(part.Key)))
            await _inputs[part.Source].ForgetAsync(part.Name, Record.Parts[part.Key].Position, stopping);

        var withheld = parts.Where(part => !Record.Parts.ContainsKey(part.Key)).GroupBy(part => part.Source, part => part.Name).SelectMany(
            added => _inputs[added.Key]
                .FindWithheld(added, PositionsOf(added.Key), stopping)
                .Select(name => new AssignedPart(added.Key, name, null)));
        return [.. parts.Except(withheld)];

        IEnumerable<(string, string)> PositionsOf(int source) =>
            from stored in Record.Parts
            let part = AssignedPart.Of(stored.Key)
            where part.Source == source
            select (part.Name, stored.Value.Position);
    });

    public Task<SinkEpochs> LastPublishedAsync() => RepeatAsync(async () =>
    {
        var last = await _sinks!.LastPublishedAsync(stopping);
        if (Record.Run > 0 && last.Any > Record.Epoch)
            services.Logger.SinksAhead(stream.Plan.Name, last.Any, Record.Epoch);

        return last;
    });

    public async Task<(bool IsReplaced, Refusal? Refusal)> PublishAsync(StreamRecord record, bool letters)
    {
        _graph!.Commit(Reports);
        var results = new List<byte[]>();
        foreach (var name in record.Results)
        {
            if (await _documents.FindAsync(name) is not { } found)
            {
                // Another driver has published the results and deleted the document.
                return (true, null);
            }

            results.Add(found);
        }

        foreach (var output in _sinks!.Outputs(letters))
        {
            _graph.NoteSink(output, isAwaited: true);
            var refusal = await RepeatAsync(() => _sinks.PublishAsync(output, record, results, stopping));
            _graph.NoteSink(output, isAwaited: false);
            if (refusal is not null)
                return (false, refusal);
        }

        return (false, null);
    }

    public async Task<ShareAnswer> OpenAsync(string silo, StreamShare share) =>
        (await AskAsync(silo, host => host.OpenAsync(_plan, share)))?.Opened ?? new ShareAnswer(false);

    public async Task<EpochReport?> EndAsync(string silo, EpochEnd end) =>
        (await AskAsync(silo, host => host.EndAsync(stream.Plan.Name, end)))?.Report;

    public Task LeftAsync(IReadOnlyList<string> silos)
    {
        (_isNewRun, _runBegan) = (true, services.Time.GetTimestamp());
        return _left = WatchAsync(silos);
    }

    public async Task WaitForEpochAsync()
    {
        _losses.Note(Record);
        _graph!.EndEpoch(Reports);
        EpochTime = _isNewRun || _ending == 0 ? EpochTime : services.Time.GetElapsedTime(_ending);
        PublishedProgress = ProgressOf(Record);
        Progressed.Raise();
        var pause = Task.Delay(ChooseInterval(), services.Time, stopping);
        _isBetweenEpochs = true;

        // A silo's departure ends the wait early, unless no silo is left: the driver would then spin.
        await (Active.Count == 0 ? pause : Task.WhenAny(_stop.Task, _left, pause));
        stopping.ThrowIfCancellationRequested();
        (_isNewRun, _isBetweenEpochs, _ending) = (false, false, _lastProgress = services.Time.GetTimestamp());
    }

    private TimeSpan ChooseInterval()
    {
        // The first epoch of a run is short, so that results resume quickly after a crash.
        if (Active.Count == 0 || (_isNewRun && Record.Failures == 0))
            return Pause;
        if (_hasShortEpochs && Record.Failures == 0 && Reports.Any(report => report.Events > 0))
            return ShortInterval;
        if (CatchesUpCheaply)
            return services.DeletionCosts.IntervalFor(_plan, least: Pause);
        if (_followsDatabase && Reports.Any(report => report is { Events: > BacklogEvents, Reading.Lag: > 0 }))
            return LongInterval;
        return IsSteady ? _plan.Interval ?? services.DeletionCosts.IntervalFor(_plan, least: EpochInterval) : EpochInterval;
    }

    private async Task WatchAsync(IReadOnlyList<string> silos)
    {
        await foreach (var _ in membership.MembershipUpdates.WithCancellation(stopping))
        {
            if (silos.Except(Active).Any())
                return;
        }
    }

    /// <summary>Polls a silo until its operation completes. Returns null if the silo is gone.</summary>
    private async Task<HostAnswer?> AskAsync(string silo, Func<IStreamHost, Task<HostAnswer>> call)
    {
        var address = SiloAddress.FromParsableString(silo);
        var retries = new CallRetries { OnFailure = e => services.Logger.SiloDoesNotAnswer(e, stream.Plan.Name, silo) };
        while (services.Hosts.IsActive(address) && await services.Hosts.AskAsync(address, call, retries, stopping) is { Value: var answer })
        {
            if (answer.IsOver)
            {
                _overdue.TryRemove(silo, out _);
                return answer;
            }

            _overdue[silo] = answer;

            // A code worker that ends after it has responded may never have sent its markers.
            if (_plan.Assembly is not null && answer.Awaited is not null && await IsAnyShareLostAsync())
                break;
        }

        _overdue.TryRemove(silo, out _);
        return null;
    }

    private async Task<bool> IsAnyShareLostAsync()
    {
        var asked = Record.Silos.Select(silo => services.Hosts.At(silo).HasLostAsync(_plan.Name)).ToList();
        await ((Task)Task.WhenAll(asked)).WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (await Task.WhenAll(asked.Where(answer => answer.IsCompletedSuccessfully))).Contains(true);
    }

    private async Task CloseAsync(string silo)
    {
        try
        {
            await services.Hosts.At(silo).CloseAsync(stream.Plan.Name, Record.Run).WaitAsync(stopping);
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            // The silo keeps reading, without committing, until it exits or the stream restarts.
            services.Logger.SiloDoesNotAnswer(e, stream.Plan.Name, silo);
        }
    }

    /// <summary>Retries an operation until it succeeds, for example while a database is down. The status shows the error.</summary>
    private async Task<T> RepeatAsync<T>(Func<Task<T>> act)
    {
        var retry = StorageRetry.WhileMemoryLasts(services.Time, e => services.Logger.Waiting(_problem = e, stream.Plan.Name));
        var done = await retry.RunAsync(act, stopping);
        _problem = null;
        return done;
    }
}
