using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// A silo's tasks in one run of a stream. Task 0 reads, and sends a marker after its pairs when an epoch ends. Every other task tracks its
/// own epoch, and buffers messages for the next one until it has the markers of all silos. It then closes windows, serializes its changes
/// and forwards the marker. Not thread-safe.
/// </summary>
internal sealed class StreamWorker
{
    /// <summary>The number of queued messages at which a channel (one edge between two silos) applies back-pressure.</summary>
    private const int MaxHeld = 8;

    /// <summary>The minimum total size of the deltas before their size triggers a full snapshot.</summary>
    private const long MinDeltaBytes = 256 << 10;

    /// <summary>The maximum number of delta documents after a full snapshot.</summary>
    private const int MaxChanges = 200;

    /// <summary>
    /// Streams with tables have short epochs and large states. They get a delta for each such part of the state, up to a limit.
    /// </summary>
    private const int BytesPerChange = 32 << 10, MaxChangesOfTables = 2000;

    /// <summary>
    /// The maximum size of the pairs and results that a silo produces per epoch. It bounds memory while the driver waits for a sink.
    /// </summary>
    private static readonly long EpochBytes = MemoryShares.Current.Epoch;

    /// <summary>While events keep arriving, a silo folds up to this many bytes of pairs before it sends them.</summary>
    private static readonly long FoldedBytes = EpochBytes / 2;

    private readonly StreamCode _code;
    private readonly StreamShare _share;
    private readonly StreamRules _rules;
    private readonly StreamFlow[] _flows;
    private readonly OrderedInbox?[] _inboxes;
    private readonly long[] _epochs;
    private readonly Inbound[,] _inbound;
    private readonly Queue<StreamMessage>[,] _outbound;
    private readonly long[,] _sent;
    private readonly SortedDictionary<long, SealedEpoch> _sealed = [];
    private readonly Func<long> _clock;
    private readonly ReadingMeter[] _meters;
    private readonly ISqlState? _sql;

    /// <summary>The number of edges: the pipeline's, plus one for the <see cref="SqlExchange"/> of a SQL stream.</summary>
    private readonly int _edges;

    private long[] _sourceEvents;
    private long _events;
    private long _sentBytes;

    // Each epoch writes a delta. Once the deltas are larger than the last full snapshot, the next epoch writes a new snapshot.
    private bool _isWholeNext;
    private long _wholeBytes;
    private long _wholeEntries = 1;
    private long _changedBytes;
    private int _changes;

    /// <param name="code">The pipeline.</param>
    /// <param name="run">The run, with the silo's assignment.</param>
    /// <param name="states">The state of each task but the first, as of the share's epoch.</param>
    /// <param name="clock">The silo's clock, in ticks.</param>
    public StreamWorker(StreamCode code, StreamRun run, IReadOnlyList<KeyedState> states, Func<long> clock)
    {
        _clock = clock;
        _code = code;
        var share = _share = run.Share;
        _rules = run.Rules;
        States = states;
        _sql = states is [ISqlState sql] ? sql : null;
        _edges = code.Edges.Count + (_sql is null ? 0 : 1);
        _meters = [.. Enumerable.Range(0, code.Tasks).Select(_ => new ReadingMeter(clock))];
        _sourceEvents = new long[code.Sources.Count];

        // A silo whose key groups have changed starts with a full snapshot.
        var own = share.Owners.Index().Where(group => group.Item == share.Index).Select(group => group.Index);
        _isWholeNext = !share.State.Any(stored => stored.Silo == share.Silos[share.Index] && stored.Groups.SequenceEqual(own));
        _isWholeNext |= share.Rewound is not null || share.Rebuilds;
        foreach (var state in states.OfType<WindowState>())
            state.Run = run;

        foreach (var regrouped in Enumerable.Range(1, code.Tasks - 1).Where(code.IsRegrouped).Select(task => (WindowState)states[task - 1]))
        {
            regrouped.SupportsRetraction = true;
            if (share.Rebuilds)
                regrouped.Rebuild();
        }

        Policy = new BadEvents(code.HasDeadLetters, share.Skipped);
        _flows = [.. Enumerable.Range(0, code.Tasks).Select(task => new StreamFlow(code, task, Policy, run))];
        Array.ForEach(_flows, flow => flow.SetWatermarks(share.Watermarks));
        _epochs = [.. Enumerable.Repeat(share.Epoch + 1, code.Tasks)];
        _inbound = new Inbound[share.Silos.Length, _edges];
        _outbound = new Queue<StreamMessage>[share.Silos.Length, _edges];
        _sent = new long[share.Silos.Length, _edges];
        for (var silo = 0; silo < share.Silos.Length; silo++)
        {
            for (var edge = 0; edge < _edges; edge++)
            {
                _inbound[silo, edge] = new Inbound();
                _outbound[silo, edge] = [];
            }
        }

        _inboxes = new OrderedInbox?[code.Tasks];
        for (var task = 1; task < code.Tasks; task++)
        {
            (states[task - 1] as OperatorState)?.Start(_flows[task]);
            if (_rules.UsesStamps(share.Run) && OrderPlan.NeedsInbox(code, task, share.Silos.Length))
                _inboxes[task] = new OrderedInbox((IOperatorNode)code.NodeOf(task), clock);
        }
    }

    public IReadOnlyList<KeyedState> States { get; }

    public BadEvents Policy { get; }

    /// <summary>The epoch that is being read.</summary>
    public long Epoch => _epochs[0];

    /// <summary>The bytes of the last full snapshot and of the deltas since. Safe to read from any thread.</summary>
    public long StoredBytes => Volatile.Read(ref _wholeBytes) + Volatile.Read(ref _changedBytes);

    /// <summary>The tasks that the silo is currently waiting for. Safe to read from any thread.</summary>
    public int[] Awaited => [.. Enumerable.Range(0, _meters.Length).Where(task => _meters[task].IsBlocked)];

    /// <summary>Whether the silo may read more events. False under back-pressure.</summary>
    public bool HasRoom
    {
        get
        {
            foreach (var queue in _outbound)
            {
                if (queue.Count >= MaxHeld)
                    return false;
            }

            return _sentBytes + _flows.Sum(flow => flow.ResultBytes) < EpochBytes && ReadLimit > 0;
        }
    }

    /// <summary>How many more events the operators let the silo read now.</summary>
    public long ReadLimit
    {
        get
        {
            var limit = long.MaxValue;
            for (var task = 1; task < _code.Tasks; task++)
            {
                limit = Math.Min(limit, (States[task - 1] as OperatorState)?.ReadLimit(_events, _epochs[task] < Epoch) ?? limit);
                limit = Math.Min(limit, _inboxes[task]?.ReadLimit(_events) ?? limit);
            }

            return limit;
        }
    }

    /// <summary>Processes the events that were read from a part, and returns their number.</summary>
    public int Take(PartInput part, long now)
    {
        _flows[0].Stamper?.BeginRead(_events);
        var taken = part.Take(_flows[0], now);
        var isJoinedTable = _code.Sources[part.Source].Source is ViewChanges<SqlEvent> { Query: not null };
        _events += isJoinedTable ? 0 : taken;
        _sourceEvents[part.Source] += taken;
        SendPairs(0, FoldedBytes);
        Work();
        return taken;
    }

    /// <summary>Sends all buffered pairs.</summary>
    public void Flush()
    {
        for (var task = 0; task < _code.Tasks; task++)
        {
            SendPairs(task, 1);
            Work();
        }
    }

    /// <summary>Runs the tasks until none can make progress.</summary>
    public void Work()
    {
        for (var hasWorked = true; hasWorked;)
            hasWorked = WorkOnce();
    }

    /// <summary>Ends the epoch that is being read. Idempotent.</summary>
    public void End(long epoch, Watermarks watermarks, bool isPartial)
    {
        if (epoch != _epochs[0])
            return;

        var ended = SealedOf(epoch);
        (ended.Watermarks, ended.Events) = (watermarks, _events);
        var maxChanges = _code.HasTables ? Math.Clamp(_wholeBytes / BytesPerChange, MaxChanges, MaxChangesOfTables) : MaxChanges;
        ended.IsWhole = _isWholeNext || _changes >= maxChanges || _changedBytes > Math.Max(_wholeBytes, MinDeltaBytes);
        ended.IsPartial |= isPartial;
        ended.Began = _clock();
        ended.Items[0] = _events;
        (ended.SourceEvents, _sourceEvents) = (_sourceEvents, new long[_sourceEvents.Length]);
        Pass(0);
        (_events, _sentBytes) = (0, 0);
        Work();
    }

    /// <summary>Returns the epoch if all tasks have ended it, otherwise null.</summary>
    public SealedEpoch? Sealed(long epoch) => _sealed.GetValueOrDefault(epoch) is { } found && found.Tasks == _code.Tasks ? found : null;

    /// <summary>Discards the report data of all epochs up to a committed one.</summary>
    public void Commit(long epoch)
    {
        foreach (var old in _sealed.Keys.TakeWhile(sealedEpoch => sealedEpoch <= epoch).ToList())
            _sealed.Remove(old);
    }

    /// <summary>Returns the unacknowledged messages for another silo, in order within each edge.</summary>
    public IReadOnlyList<StreamMessage> MessagesTo(int silo, int limit)
    {
        var messages = new List<StreamMessage>();
        for (var edge = 0; edge < _edges && silo != _share.Index; edge++)
            messages.AddRange(_outbound[silo, edge].Take(limit));

        return messages;
    }

    /// <summary>Drops the messages on an edge that a silo has acknowledged.</summary>
    public void Acknowledge(int silo, int edge, long next)
    {
        while (_outbound[silo, edge].TryPeek(out var first) && first.Number < next)
            _outbound[silo, edge].Dequeue();
    }

    /// <summary>
    /// Accepts a message if it is the next in sequence and the queue has room. Returns the next expected number on its channel. The sender
    /// retransmits from that number.
    /// </summary>
    public long Receive(StreamMessage message)
    {
        var inbound = _inbound[message.From, message.Edge];
        if (message.Number == inbound.Next && inbound.Waiting.Count < MaxHeld)
        {
            inbound.Waiting.Enqueue(message);
            inbound.Next++;
            Work();
        }

        return inbound.Next;
    }

    private bool WorkOnce()
    {
        var hasWorked = DeliverToSelf();
        hasWorked |= _sql is not null && Relay(_sql.Exchange);
        for (var task = 1; task < _code.Tasks; task++)
        {
            // The tasks share one thread with reading, so a task's processing time counts as back-pressure.
            _meters[task].Note(isBlocked: true);
            var own = States[task - 1] as OperatorState;
            own?.Poll();
            var hasAllMarks = true;
            foreach (var edge in _code.Edges.Where(edge => edge.To == task))
            {
                for (var silo = 0; silo < _share.Silos.Length; silo++)
                {
                    var inbound = _inbound[silo, edge.Number];
                    hasWorked |= Fold(task, inbound);
                    hasAllMarks &= inbound.Marked is not null;
                }
            }

            if (hasAllMarks)
                _inboxes[task]?.DeliverTo(own!);

            hasWorked |= own is not null && SendPairs(task, FoldedBytes);
            if (hasAllMarks && own?.TryClose(CloseOf(task)) != false)
            {
                Close(task);
                (hasWorked, hasAllMarks) = (true, false);
            }

            _meters[task].Note(isBlocked: hasAllMarks || own?.ReadLimit(_events, isBehind: false) <= 0);
        }

        return hasWorked;
    }

    private bool Relay(SqlExchange exchange)
    {
        var (edge, hasWorked) = (_edges - 1, false);
        for (; exchange.Outbound.TryDequeue(out var next); hasWorked = true)
            Send(next.Silo, edge, _epochs[1], next.Bytes, 0);

        for (var silo = 0; silo < _share.Silos.Length; silo++)
        {
            for (; _inbound[silo, edge].Waiting.TryDequeue(out var message); hasWorked = true)
                exchange.Deliver(silo, message.Pairs!);
        }

        return hasWorked;
    }

    /// <summary>Folds one silo's messages for the task's current epoch.</summary>
    private bool Fold(int task, Inbound inbound)
    {
        var hasWorked = false;
        while ((inbound.Marked is null || !_rules.Aligns) && inbound.Waiting.TryPeek(out var message))
        {
            if (message.Pairs is null && inbound.Marked is not null)
                break;

            inbound.Waiting.Dequeue();
            hasWorked = true;
            if (message.Pairs is null)
            {
                inbound.Marked = message;
                SealedOf(_epochs[task]).IsPartial |= message.IsPartial;
                if (message.Shuffles)
                    _sql!.Senders.Add(message.From);

                continue;
            }

            Deliver(task, message.Pairs, message.Stamps);
        }

        return hasWorked;
    }

    private void Deliver(int task, byte[] block, byte[]? stamps)
    {
        if (States[task - 1] is not OperatorState own || _flows[task].Stamper is null)
            States[task - 1].Add(block);
        else if (_inboxes[task] is { } inbox)
            inbox.Add(block, stamps!);
        else
            own.Add(block, stamps);
    }

    private EpochClose CloseOf(int task)
    {
        var ended = SealedOf(_epochs[task]);
        return new(_epochs[task], ended.Watermarks.Of(_code.StateSlots[task - 1]), ended.IsWhole, ended.IsPartial);
    }

    private void Close(int task)
    {
        foreach (var edge in _code.Edges.Where(edge => edge.To == task))
        {
            for (var silo = 0; silo < _share.Silos.Length; silo++)
                _inbound[silo, edge.Number].Marked = null;
        }

        var (flow, state) = (_flows[task], States[task - 1]);
        if (state is OperatorState)
        {
            Pass(task);
            return;
        }

        var (results, earlier) = (flow.IsDrained ? new PairBlockWriter() : null, flow.SupportsRetraction ? new PairBlockWriter() : null);
        state.Close(CloseOf(task).Watermark, results, earlier);

        var rebuilt = _share.Rebuilds && _epochs[task] == _share.Epoch + 1 ? state : null;
        flow.DrainChanges(earlier?.Take() ?? [], results?.Take() ?? [], rebuilt);
        Pass(task);
    }

    /// <summary>Ends a task's epoch: sends its remaining pairs followed by the marker, and seals its state.</summary>
    private void Pass(int task)
    {
        var ended = SealedOf(_epochs[task]);
        SendPairs(task, 1);
        foreach (var edge in _flows[task].Edges)
        {
            // A SQL query takes every event, but its edge carries whole batches.
            ended.Items[edge.Edge.To] += _sql is not null ? ended.Events : edge.Emitted;
            edge.Emitted = 0;
            var shuffles = _sql?.EndReading() == true;
            for (var silo = 0; silo < _share.Silos.Length; silo++)
                Send(silo, edge.Edge.Number, _epochs[task], null, ended.Watermarks.All, shuffles: shuffles);
        }

        _flows[task].TakeResults(ended.Results);
        ended.Counts += _flows[task].Outcomes.Take();
        _flows[task].SetWatermarks(ended.Watermarks);
        _flows[task].Stamper?.EndEpoch();
        if (task > 0)
        {
            ended.States[task - 1] = States[task - 1].Seal(_epochs[task], ended.IsWhole);
            if (States[task - 1] is OperatorState { SectionStamps: [_, ..] stamps })
                ended.StateStamps.Add((StoredSections.StampSlot(_code.StateSlots[task - 1]), stamps));
        }

        _meters[task].EndEpoch();
        ended.Stages[task] = new StageReport(
            ended.Items[task], task > 0 ? States[task - 1].Count : 0, _clock() - ended.Began, _meters[task].Last.BackPressure);
        ended.Tasks++;
        _epochs[task]++;
        if (ended.Tasks == _code.Tasks)
        {
            var bytes = ended.States.Sum(state => (long)state.Length);
            (_wholeBytes, _changedBytes, _changes) = ended.IsWhole
                ? (bytes, 0, 0)
                : (_wholeBytes, _changedBytes + bytes, _changes + (bytes > 0 ? 1 : 0));
            _isWholeNext = false;
            CheckStateSize(ended);
        }
    }

    /// <summary>Estimates the next full snapshot from the last one, because making it could already exhaust the memory.</summary>
    private void CheckStateSize(SealedEpoch ended)
    {
        var entries = Math.Max(1, ended.Stages.Sum(stage => stage.Entries));
        _wholeEntries = ended.IsWhole ? entries : _wholeEntries;
        var bytes = (long)Math.Min(StoredBytes, (double)_wholeBytes * entries / _wholeEntries);
        if (bytes > _rules.MaxStateBytes)
        {
            throw new MemoryExceededException(
                $"Its state has about {bytes >> 20:N0} MiB there, and the limit is {_rules.MaxStateBytes >> 20:N0} MiB. "
                + "Add silos or memory and start it again, or let it keep fewer keys, or less for each.");
        }
    }

    private bool SendPairs(int task, long least)
    {
        // Events are not folded, so waiting for more than a block gains nothing. Calls limit reading by the events that they have.
        var (hasSent, leastEvents) = (false, Math.Min(least, EventOutput.BlockBytes));
        long LeastOf(EdgeOutput edge) => edge.Events is null ? least : _code.NodeOf(edge.Edge.To) is ICallNode ? 1 : leastEvents;
        foreach (var edge in _flows[task].Edges.Where(edge => edge.Bytes >= LeastOf(edge)))
        {
            hasSent = true;
            _sentBytes += task == 0 ? edge.Bytes : 0;
            edge.Events?.Take((silo, block, stamps) => Send(silo, edge.Edge.Number, _epochs[task], block, 0, stamps));
            edge.Take(_share, (silo, pairs) => Send(silo, edge.Edge.Number, _epochs[task], pairs, 0));
        }

        return hasSent;
    }

    private void Send(int silo, int edge, long epoch, byte[]? pairs, long watermark, byte[]? stamps = null, bool shuffles = false) =>
        _outbound[silo, edge].Enqueue(new(_share.Run, _share.Index, edge, _sent[silo, edge]++, epoch, pairs, watermark)
        {
            Stamps = stamps,
            Shuffles = shuffles,
            IsPartial = pairs is null && SealedOf(epoch).IsPartial,
        });

    private bool DeliverToSelf()
    {
        var hasDelivered = false;
        for (var edge = 0; edge < _edges; edge++)
        {
            var inbound = _inbound[_share.Index, edge];
            while (inbound.Waiting.Count < MaxHeld && _outbound[_share.Index, edge].TryDequeue(out var message))
            {
                inbound.Waiting.Enqueue(message);
                hasDelivered = true;
            }
        }

        return hasDelivered;
    }

    private SealedEpoch SealedOf(long epoch)
    {
        if (!_sealed.TryGetValue(epoch, out var found))
            _sealed.Add(epoch, found = new SealedEpoch(_code.Tasks - 1));

        return found;
    }

    /// <summary>The receiving end of one edge from one silo.</summary>
    private sealed class Inbound
    {
        public Queue<StreamMessage> Waiting { get; } = [];

        public long Next { get; set; }

        /// <summary>The marker of the task's current epoch, once it has arrived.</summary>
        public StreamMessage? Marked { get; set; }
    }
}

/// <summary>An epoch's state changes and results on one silo, ready to be stored.</summary>
internal sealed class SealedEpoch(int states)
{
    /// <summary>How many tasks have ended the epoch.</summary>
    public int Tasks { get; set; }

    /// <summary>Whether the state is a full snapshot rather than a delta.</summary>
    public bool IsWhole { get; set; }

    /// <inheritdoc cref="EpochClose.IsPartial"/>
    public bool IsPartial { get; set; }

    /// <summary>The state of each task but the first.</summary>
    public byte[][] States { get; } = new byte[states][];

    /// <summary>When the silo began to end the epoch, by its clock.</summary>
    public long Began { get; set; }

    /// <summary>For each task, how many events or pairs this silo gave it.</summary>
    public long[] Items { get; } = new long[states + 1];

    public StageReport[] Stages { get; } = new StageReport[states + 1];

    /// <summary>The sections with the stamps of the events that wait in <see cref="States"/>.</summary>
    public List<(int Slot, byte[] Bytes)> StateStamps { get; } = [];

    /// <summary>The sections with the results and their stamps.</summary>
    public List<(int Slot, byte[] Bytes)> Results { get; } = [];

    /// <summary>Set before any task but the first ends the epoch, because each waits for a marker from its own silo.</summary>
    public Watermarks Watermarks { get; set; } = new(0, null);

    public long Events { get; set; }

    public long[] SourceEvents { get; set; } = [];

    public EventCounts Counts { get; set; }
}
