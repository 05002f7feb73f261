using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>Documents in the storage that all silos share. Each name is written only once.</summary>
internal interface IStreamDocuments
{
    Task WriteAsync(string name, byte[] content);

    Task<byte[]> ReadAsync(string name);
}

/// <summary>
/// A silo's share of a stream, across runs. When a run starts, the member rolls back to the committed epoch in memory, and loads only the
/// missing state from the shared storage. Calls may be concurrent or duplicated, except for <see cref="ReadAsync"/>.
/// </summary>
internal sealed class StreamMember(
    StreamCode code, IConnections connections, IStreamDocuments documents, Func<long> clock, StreamRules rules) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Lock _turnstile = new();
    private readonly IReadOnlyList<EventInput> _inputs = [.. code.Sources.Select(source => source.Open(connections))];
    private Attempt? _attempt;

    /// <summary>Called when an operator's asynchronous work may have produced messages or relieved back-pressure.</summary>
    public Action? Woken { get; init; }

    /// <summary>Returns the error for a failure that comes from a lack of memory, otherwise null. Such a failure ends the stream.</summary>
    public Func<Exception, string?> ExplainMemory { get; init; } = failure => MemoryExceededException.Find(failure)?.Message;

    /// <inheritdoc cref="StreamWorker.StoredBytes"/>
    public long StoredBytes => _attempt?.Worker?.StoredBytes ?? 0;

    /// <summary>The silo's assignment in the current run, or null if it is in no run.</summary>
    public StreamShare? Share
    {
        get
        {
            using (Enter())
                return _attempt is { Worker: not null } attempt ? attempt.Share : null;
        }
    }

    /// <summary>The number of source parts that the silo reads.</summary>
    public int PartCount
    {
        get
        {
            using (Enter())
                return _attempt?.Parts.Count ?? 0;
        }
    }

    /// <summary>Whether the silo may read: it is in a run and under no back-pressure.</summary>
    public bool HasRoom
    {
        get
        {
            using (Enter())
                return _attempt is { Worker.HasRoom: true, Error: null };
        }
    }

    /// <summary>The tasks that the silo is waiting for. Read without the lock, which a slow user function may hold.</summary>
    public int[] Awaited => _attempt?.Worker?.Awaited ?? [];

    /// <summary>Returns why an operator is blocked. Returns null if none is, or if the lock is not available in time.</summary>
    public OperatorTrouble? FindTrouble()
    {
        if (!_gate.TryEnter(TimeSpan.FromSeconds(1)))
            return null;

        try
        {
            return _attempt?.Worker?.States.OfType<OperatorState>()
                .Select(state => state.Problem is { } problem ? new OperatorTrouble(problem, state.Held) : null)
                .OfType<OperatorTrouble>().MaxBy(trouble => trouble.Held is not null);
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Tasks that complete when a part has new events, for the parts that support notification.</summary>
    public IReadOnlyList<Task> Arrivals()
    {
        using (Enter())
            return [.. _attempt?.Parts.Select(part => part.Arrival).OfType<Task>() ?? []];
    }

    /// <summary>The silo's rows of a view at a committed epoch. Null when the silo is not in the run, or is past the epoch.</summary>
    public ViewRows? ReadView(int view, long run, long epoch)
    {
        List<(int, byte[])> pairs = [];
        var at = code.Views[view].Settings.IsLatest || !rules.ViewsCommitted ? (long?)null : epoch;
        using (Enter())
        {
            if (_attempt is not { Worker: { } worker, Error: null } attempt || attempt.Share.Run != run
                || (at is not null && !worker.States.All(state => state.CanRollBackTo(epoch))))
            {
                return null;
            }

            pairs.AddRange(code.TasksOfView(view).Select(task => (task, worker.States[task - 1].Snapshot(at))));
        }

        return code.Views[view].Read(code, pairs);
    }

    /// <summary>The parts of all sources.</summary>
    public Task<IReadOnlyList<AssignedPart>> FindPartsAsync(CancellationToken cancellationToken) =>
        EventInput.FindPartsAsync(_inputs, cancellationToken);

    /// <summary>Starts a run. Returns false if the silo has joined a later run.</summary>
    public Task<bool> OpenAsync(StreamShare share)
    {
        Attempt? before;
        Attempt attempt;
        using (Enter())
        {
            if (_attempt is { } current && share.Run <= current.Share.Run)
                return share.Run == current.Share.Run ? current.Opening.Task : Task.FromResult(false);

            before = _attempt;
            _attempt = attempt = new Attempt(share, [.. share.Parts.Select(PartOf)], new ReadingMeter(clock))
            {
                Tables = new TableGate(TableSources.Awaited(code), clock()),
            };
        }

        return OpenAsync(attempt, before);
    }

    /// <summary>Ends an epoch, and returns the report once the epoch is stored. Returns null if the silo is not in the run.</summary>
    public Task<EpochReport?> EndAsync(EpochEnd end)
    {
        Attempt attempt;
        TaskCompletionSource<EpochReport?> report;
        EpochReport reading;
        using (Enter())
        {
            if (_attempt is not { Worker: { } worker } current || (current.Share.Run != end.Run && rules.ChecksRuns))
                return Task.FromResult<EpochReport?>(null);

            attempt = current;
            if (attempt.Ending == end.Epoch)
                return attempt.Report.Task;

            attempt.Ending = end.Epoch;
            attempt.Report = report = new TaskCompletionSource<EpochReport?>();
            attempt.Ended = new TaskCompletionSource<SealedEpoch?>();
            attempt.Tables.Update(end.Loading);
            reading = ReportReading(attempt, end);

            // A failed worker may hold half a record. Its receiver would fail on that, and could hide the cause from the driver.
            if (attempt.Error is null)
            {
                Try(attempt, () =>
                {
                    worker.Commit(end.Epoch - 1);
                    var isPartial = attempt.Parts.Exists(part => _inputs[part.Source].ProgressAt(part.Position) is not null);
                    reading = reading with { HasCaughtUp = !isPartial && attempt.Parts.TrueForAll(part => part.HasCaughtUp) };
                    worker.End(end.Epoch, new Watermarks(end.Watermark, end.SlotWatermarks), isPartial);
                });
            }

            attempt.Parts.AddRange(end.NewParts.Select(PartOf));
        }

        return ReportAsync(attempt, end, reading, report);
    }

    /// <summary>
    /// Reads the next events of one part, passes them to the tasks, and returns their number. Must not be called concurrently. An exception
    /// from the source also appears in the next report, and the next call retries.
    /// </summary>
    /// <param name="index">The index of the part, less than <see cref="PartCount"/>.</param>
    /// <param name="limit">The maximum number of events.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<int> ReadAsync(int index, int limit, CancellationToken cancellationToken)
    {
        PartInput part;
        Attempt attempt;
        using (Enter())
        {
            if (_attempt is not { Worker.HasRoom: true, Error: null } current || index >= current.Parts.Count
                || (rules.LoadsTablesFirst && current.Tables.Holds(current.Parts[index])))
            {
                return 0;
            }

            attempt = current;
            part = current.Parts[index];
            limit = (int)Math.Min(limit, current.Worker.ReadLimit);
            attempt.IsReading = true;
            part.ReadBeganAt = clock();
        }

        var taken = 0;
        try
        {
            await part.FillAsync(limit, attempt.Worker.Policy, cancellationToken).ConfigureAwait(false);
            Work(attempt, worker => taken = worker.Take(part, clock()));
        }
        catch (Exception e) when (MemoryExceededException.Find(e) is not null)
        {
            Fail(attempt, e);
        }
        catch (Exception e)
        {
            using (Enter())
                part.Fail(e, clock());

            throw;
        }
        finally
        {
            attempt.IsReading = false;
            if (attempt.IsClosed)
                await attempt.DisposeAsync().ConfigureAwait(false);
        }

        return taken;
    }

    /// <summary>Ends the current run on this silo. The next report carries the error to the driver.</summary>
    public void Fail(Exception error)
    {
        if (_attempt is { } attempt)
            Fail(attempt, error);
    }

    /// <summary>Sends the pairs that were buffered for batching.</summary>
    public void Flush() => Work(_attempt, worker => worker.Flush());

    /// <summary>Returns the unacknowledged messages for another silo of the run.</summary>
    public IReadOnlyList<StreamMessage> MessagesTo(int silo, int limit)
    {
        using (Enter())
            return _attempt is { Worker: { } worker } attempt && silo < attempt.Share.Silos.Length ? worker.MessagesTo(silo, limit) : [];
    }

    /// <summary>Handles a silo's acknowledgment, which has the next expected message number for each edge.</summary>
    public void Acknowledge(long run, int silo, IReadOnlyDictionary<int, long> next) => Work(_attempt, worker =>
    {
        foreach (var (edge, number) in _attempt!.Share.Run == run ? next : new Dictionary<int, long>())
            worker.Acknowledge(silo, edge, number);
    });

    /// <summary>Receives messages, and returns the next expected number for each edge. Ignores messages of other runs.</summary>
    public Dictionary<int, long> Receive(IReadOnlyList<StreamMessage> messages)
    {
        var next = new Dictionary<int, long>();
        Work(_attempt, worker =>
        {
            foreach (var message in messages.Where(message => message.Run == _attempt!.Share.Run || !rules.ChecksRuns))
                next[message.Edge] = worker.Receive(message);
        });
        return next;
    }

    public async ValueTask DisposeAsync()
    {
        Attempt? last;
        using (Enter())
            (last, _attempt) = (_attempt, null);

        await CloseAsync(last).ConfigureAwait(false);
    }

    private async Task<bool> OpenAsync(Attempt attempt, Attempt? before)
    {
        var isOpen = false;
        try
        {
            await CloseAsync(before).ConfigureAwait(false);
            var states = await RestoreAsync(attempt.Share, before).ConfigureAwait(false);
            var run = new StreamRun(
                attempt.Share, rules, connections, () => connections.TimerClock ?? clock(), () => Wake(attempt), attempt.Stopping.Token);
            using (Enter())
            {
                isOpen = _attempt == attempt;
                attempt.Worker = isOpen ? new StreamWorker(code, run, states, clock) : null;
            }

            return isOpen;
        }
        catch (Exception failure)
        {
            // The first caller may have stopped waiting, and its next call must get the error.
            attempt.Opening.TrySetException(failure);
            _ = attempt.Opening.Task.Exception;
            throw;
        }
        finally
        {
            attempt.Opening.TrySetResult(isOpen);
            if (!isOpen)
                await CloseAsync(attempt).ConfigureAwait(false);
        }
    }

    /// <summary>The state of each task but the first, as of the committed epoch.</summary>
    private async Task<IReadOnlyList<KeyedState>> RestoreAsync(StreamShare share, Attempt? before)
    {
        bool IsOwn(int group) => share.Owners[group] == share.Index;
        bool IsKept(int group) => IsOwn(group) && before!.Share.Owners[group] == before.Share.Index;

        // If this silo missed a run, the same epoch number may refer to different state.
        var kept = before is { Worker: { } worker, Error: null } && before.Share.Run == share.Run - 1
            && worker.States.All(state => state is not OperatorState && state.CanRollBackTo(share.Epoch))
            ? worker.States
            : null;
        foreach (var state in kept ?? [])
            state.RollBackTo(share.Epoch, IsKept);

        var states = kept ?? [.. Enumerable.Range(1, code.Tasks - 1).Select(task => KeyedState.Of(code.NodeOf(task), share.Epoch))];
        if (states is [SqlState sql])
        {
            await sql.RestoreAsync(documents, share, code.StateSlots[0]).ConfigureAwait(false);
            return states;
        }

        var closed = share.Rewound ?? share.Watermarks;
        foreach (var stored in share.State)
        {
            var lacking = stored.Groups.Where(group => IsOwn(group) && (kept is null || !IsKept(group))).ToHashSet();
            await StoredSections.LoadAsync(documents, stored, code.StateSlots.Zip(states), lacking, closed).ConfigureAwait(false);
        }

        return states;
    }

    /// <summary>
    /// Acquires the lock fairly. Without the turnstile, the read loop would reacquire it before a waiting thread wakes up.
    /// The user's functions run under this lock, so it also sets their culture.
    /// </summary>
    private Entered Enter()
    {
        lock (_turnstile)
            return new(_gate.EnterScope(), new CultureScope(code.Culture));
    }

    private ref struct Entered(Lock.Scope scope, CultureScope culture)
    {
        private readonly CultureScope _culture = culture;
        private Lock.Scope _scope = scope;

        public void Dispose()
        {
            _culture.Dispose();
            _scope.Dispose();
        }
    }

    private PartInput PartOf(AssignedPart part) => _inputs[part.Source].PartOf(part, code);

    /// <summary>The part of a report that is known when the silo stops reading the epoch.</summary>
    private EpochReport ReportReading(Attempt attempt, EpochEnd end)
    {
        attempt.Meter.EndEpoch(attempt.Parts.Min(part => part.BehindSince));
        var (now, (all, slots)) = (clock(), code.Timelines.Read(attempt.Parts));
        var troubled = attempt.Parts.Find(part => part.Held is not null) ?? attempt.Parts.Find(part => part.ProblemAt(now) is not null);
        var silent = attempt.Parts.MinBy(part => part.Clocks.HoldingSilence());
        var silence = silent?.Clocks.HoldingSilence();
        return new EpochReport
        {
            Run = end.Run,
            Epoch = end.Epoch,
            Parts = attempt.TakePositions(),
            Clock = all,
            Clocks = slots,
            Reading = attempt.Meter.Last,
            Loading = attempt.Tables.Loading(attempt.Parts, end.NewParts),
            Problem = troubled?.ProblemAt(now) ?? attempt.Tables.ProblemAt(now, attempt.Parts)
                ?? attempt.Worker!.States.OfType<OperatorState>().Select(state => state.Problem).FirstOrDefault(text => text is not null),
            Held = troubled?.Held,
            HasFault = attempt.Parts.Exists(part => part.HasFaultAt(now))
                || attempt.Worker!.States.OfType<OperatorState>().Any(state => state.HasFault),
            Silence = silence is { Ticks: var ticks }
                ? $"{silent!.Title} has been silent for {ticks / TimeSpan.TicksPerSecond:N0} s"
                : null,
            SilentClock = silence?.Time,
        };
    }

    private async Task<EpochReport?> ReportAsync(
        Attempt attempt, EpochEnd end, EpochReport reading, TaskCompletionSource<EpochReport?> report)
    {
        EpochReport? made = null;
        try
        {
            Signal(attempt);
            if (await attempt.Ended.Task.ConfigureAwait(false) is { } ended)
                made = await StoreAsync(ended, end, reading with { EndedAt = clock() }).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The report carries the error to the driver.
            Fail(attempt, e);
        }

        if (attempt.Error is { } error)
        {
            made = ExplainMemory(error) is { } shortage
                ? reading with { Error = shortage, Held = null, IsFatal = true }
                : reading with { Error = error.Message, Held = (error as HeldException)?.Held };
        }

        report.TrySetResult(made);
        return made;
    }

    private async Task<EpochReport> StoreAsync(SealedEpoch ended, EpochEnd end, EpochReport reading)
    {
        string? state = null;
        string? results = null;
        if (ended.States.Any(part => part.Length > 0))
        {
            state = $"{end.Document}{StreamRecord.StateEnding}";
            var content = StoredSections.Write(code.StateSlots.Zip(ended.States).Concat(ended.StateStamps));
            Array.Fill(ended.States, []);
            await documents.WriteAsync(state, content).ConfigureAwait(false);
        }

        if (ended.Results.Count > 0)
        {
            results = $"{end.Document}{StreamRecord.ResultsEnding}";
            await documents.WriteAsync(results, StoredSections.Write(ended.Results)).ConfigureAwait(false);
        }

        return reading with
        {
            State = state,
            IsWhole = ended.IsWhole,
            Results = results,
            SourceEvents = ended.SourceEvents,
            JoinedRows = ended.SourceEvents.Sum() - ended.Events,
            Counts = ended.Counts with
            {
                LastSetAside = ended.Counts.LastSetAside is { } last ? BadEvents.Shorten(last) : null,
                LastWarning = ended.Counts.LastWarning is { } warning ? BadEvents.Shorten(warning) : null,
            },
            Stages = ended.Stages,
        };
    }

    private void Wake(Attempt attempt)
    {
        if (_gate.IsHeldByCurrentThread)
        {
            // A function has completed a task that a call awaited. A thread that waits for the gate may hold the turnstile.
            _ = Task.Run(() => Wake(attempt));
            return;
        }

        Work(attempt, worker => worker.Work());
        Woken?.Invoke();
    }

    private void Work(Attempt? attempt, Action<StreamWorker> act)
    {
        using (Enter())
        {
            if (attempt is not { Worker: { } worker, Error: null } || attempt != _attempt)
                return;

            Try(attempt, () => act(worker));
            attempt.Meter.Note(isBlocked: !worker.HasRoom);
        }

        Signal(attempt);
    }

    /// <summary>Runs an action that may call the user's functions, and records its exception.</summary>
    private static void Try(Attempt attempt, Action act)
    {
        try
        {
            act();
        }
        catch (Exception e)
        {
            // The next report carries the error to the driver.
            attempt.Error ??= e;
        }
    }

    private void Fail(Attempt attempt, Exception e)
    {
        attempt.Error ??= e;
        Signal(attempt);
    }

    /// <summary>
    /// Unblocks the report when the epoch has completed or can no longer complete. Call outside the lock: continuations run inline.
    /// </summary>
    private void Signal(Attempt attempt)
    {
        SealedEpoch? ended;
        using (Enter())
            ended = attempt.Worker?.Sealed(attempt.Ending);

        if (ended is not null || attempt.Error is not null || attempt.IsClosed)
            attempt.Ended.TrySetResult(attempt.Error is null ? ended : null);
    }

    private async Task CloseAsync(Attempt? attempt)
    {
        if (attempt is null)
            return;

        attempt.IsClosed = true;

        // Not awaited: the callbacks belong to users' calls, and a new run must not wait for them.
        _ = attempt.Stopping.CancelAsync();
        Signal(attempt);
        if (!attempt.IsReading)
            await attempt.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The silo's state for one run.</summary>
    private sealed class Attempt(StreamShare share, List<PartInput> parts, ReadingMeter meter) : IAsyncDisposable
    {
        private readonly Dictionary<string, PartPosition> _reported = share.Parts.Where(part => part.Position is not null)
            .ToDictionary(part => part.Key, part => part.Position!);

        public StreamShare Share { get; } = share;

        public List<PartInput> Parts { get; } = parts;

        public required TableGate Tables { get; init; }

        public ReadingMeter Meter { get; } = meter;

        public CancellationTokenSource Stopping { get; } = new();

        public StreamWorker? Worker { get; set; }

        /// <summary>The exception that ended this run on the silo, or null.</summary>
        public Exception? Error { get; set; }

        public TaskCompletionSource<bool> Opening { get; } = new();

        /// <summary>The latest epoch that the driver asked to end.</summary>
        public long Ending { get; set; } = -1;

        public TaskCompletionSource<EpochReport?> Report { get; set; } = new();

        /// <summary>Completes with the sealed epoch once all tasks have ended it, or with null if they never will.</summary>
        public TaskCompletionSource<SealedEpoch?> Ended { get; set; } = new();

        public bool IsReading { get; set; }

        public bool IsClosed { get; set; }

        /// <summary>Returns the positions of the parts that have advanced since the last epoch.</summary>
        public Dictionary<string, PartPosition> TakePositions()
        {
            // The driver ends an epoch only after it has committed the one before.
            foreach (var part in Parts.Where(part => _reported.ContainsKey(part.Key)))
                part.Commit(_reported[part.Key].Position);

            var changed = Parts.Where(part => part.Position is { } position && _reported.GetValueOrDefault(part.Key) != position)
                .ToDictionary(part => part.Key, part => part.Position!);
            foreach (var (key, position) in changed)
                _reported[key] = position;

            return changed;
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var part in Parts)
                await part.DisposeAsync().ConfigureAwait(false);

            Parts.Clear();
        }
    }
}
