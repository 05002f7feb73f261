using System.Runtime.ExceptionServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// The data flow of one task, from its sources or closed windows to the pairs and results that it emits. Not thread-safe.
/// </summary>
internal sealed class StreamFlow : Flow
{
    private static readonly List<TimeWindow> WithoutWindow = [TimeWindow.Forever];
    private readonly int _task;
    private readonly Dictionary<Node, object> _branches = new(ReferenceEqualityComparer.Instance);
    private readonly List<EdgeOutput> _edges = [];
    private readonly List<ResultBuffer> _outputs = [];
    private readonly long[] _watermarks;
    private readonly long[] _markedClocks;
    private Func<PairReceiver>? _drain;
    private Action<byte[]>? _late;
    private long _watermark;
    private List<TimeWindow> _markedWindows = WithoutWindow;
    private ItemTime _markedTime;
    private ItemOrigin _resumed;

    // A rebuild emits the changed groups twice: first for the sinks, and then with all other groups for the operators.
    private HashSet<DeadLetter>? _setAsideInRebuild;

    /// <summary>A flow that serves a view and nothing else: the view connects itself.</summary>
    public StreamFlow(StreamCode code, int task, Action<StreamFlow>? connect, BadEvents? policy = null)
    {
        (Code, _task, Origin) = (code, task, (byte)task);
        (Policy, HandlesErrors) = (policy ?? new BadEvents(hasSink: false, null), policy is not null);
        (_watermarks, _markedClocks) = (new long[code.Timelines.Count], new long[code.Timelines.Count]);
        connect?.Invoke(this);
    }

    public StreamFlow(StreamCode code, int task, BadEvents policy, StreamRun? run = null)
        : this(code, task, null, policy)
    {
        Run = run!;
        if (run?.Rules.UsesStamps(run.Share.Run) == true && OrderPlan.UsesStamps(code, task))
            Stamper = new Stamper(this, task, run.Share);

        // A window join sorts a key's events by position, so those of a new run must follow the stored ones.
        Positions = (ulong)(run?.Share.Epoch ?? 0) << 32;
        foreach (var edge in code.Edges.Where(edge => edge.From == task))
        {
            var output = new EdgeOutput(this, edge, code.NodeOf(edge.To));
            output.Events = code.NodeOf(edge.To) is IOperatorNode ? new EventOutput(this, output) : null;
            _edges.Add(output);
            code.NodeOf(edge.To).Feed(this, output);
        }

        foreach (var (number, output) in code.Outputs.Index()
            .Where(output => output.Item.TakesDeadLetters || code.IsIn((Node)output.Item, task)))
        {
            _outputs.Add(new ResultBuffer(number, Stamper is not null && OrderPlan.ReceivesStamps(code, output)));
            output.Feed(this, _outputs[^1]);
        }
    }

    public StreamCode Code { get; }

    /// <summary>The run. A flow that only checks a pipeline or serves a view has none.</summary>
    public StreamRun Run { get; } = null!;

    /// <summary>Null if nothing depends on the order of the task's items, or if they cannot lose it.</summary>
    public Stamper? Stamper { get; }

    public BadEvents Policy { get; }

    public ItemOutcomes Outcomes { get; } = new();

    /// <summary>The pairs for the tasks that come next.</summary>
    public IReadOnlyList<EdgeOutput> Edges => _edges;

    public List<Receiver<DeadLetter>> LetterReceivers { get; } = [];

    /// <summary>Whether an operator or a sink takes the task's items. Views read the state when they are asked.</summary>
    public bool IsDrained => _drain is not null;

    /// <summary>Whether an operator or a sink follows the changes of the task's running groups.</summary>
    public bool SupportsRetraction => Code.IsRunning(_task)
        && (_edges.Exists(edge => edge.SupportsRetraction) || _outputs.Exists(output => Code.Outputs[output.Number].HasKeys));

    /// <summary>The size of the results that wait for the end of the epoch.</summary>
    public long ResultBytes => _outputs.Sum(output => (long)output.Rows.Length + (output.Stamps?.Length ?? 0));

    /// <summary>The part of a source that is being read, in task 0.</summary>
    public PartInput? Part { get; set; }

    /// <summary>Whether the current item comes from a source, with no state in between.</summary>
    public bool IsEvent => Part is not null || _resumed.IsEvent;

    /// <summary>The silo's clock when the part was read, in ticks.</summary>
    public long Now { get; set; }

    /// <summary>The time of the current item.</summary>
    public ItemTime Time { get; set; }

    /// <summary>The windows of the current item.</summary>
    public List<TimeWindow> Windows { get; set; } = WithoutWindow;

    /// <summary>False if the current item is known to have no window.</summary>
    public bool HasWindows => Windows != WithoutWindow;

    /// <summary>The data to keep in case the current item proves late for its session. See <see cref="Stragglers"/>.</summary>
    public byte[]? Straggler { get; set; }

    /// <summary>How sinks treat the current items: 1 adds them, -1 retracts them, and 0 ignores them.</summary>
    public int Sign { get; private set; } = 1;

    public override bool IsOrdered => false;

    private bool IsOperator => _task > 0 && Code.NodeOf(_task) is IOperatorNode;

    public override void Connect<T>(Node<T> node, Receiver<T> next)
    {
        if (node is not GatheringNode<T> gathering)
        {
            node.Connect(this, next);
        }
        else if (Code.IsIn(node, _task))
        {
            BranchesOf(node).Add(next);
            _drain = () => gathering.Drain(this, BranchesOf(node));
        }
    }

    public override void Read<T>(SourceNode<T> source, Receiver<T> next) =>
        throw new NotSupportedException("A stream reads no datasets of files.");

    public void Read<T>(EventNode<T> source, Receiver<T> next) => BranchesOf(source).Add(next);

    /// <summary>Connects a receiver to the events that the sessions of a task find late.</summary>
    public void ReadLate(int task, Action<byte[]> take) => _late += task == _task ? take : null;

    /// <summary>Returns the receiver for the items of a source or an operator.</summary>
    public Branches<T> BranchesOf<T>(Node<T> origin) =>
        (Branches<T>)(_branches.GetValueOrDefault(origin) ?? (_branches[origin] = new Branches<T>(this)));

    /// <summary>The watermark of the windows that receive a clock's events.</summary>
    public long WatermarkOf(int clock) => _watermarks[clock];

    /// <summary>Sets the times up to which the downstream tasks have closed their windows.</summary>
    public void SetWatermarks(Watermarks watermarks)
    {
        _watermark = _edges.Where(edge => Code.Timelines.CarriesTime(edge.Edge))
            .Select(edge => watermarks.Of(Code.StateSlots[edge.Edge.To - 1])).DefaultIfEmpty(watermarks.All).Max();
        for (var clock = 0; clock < _watermarks.Length; clock++)
            _watermarks[clock] = Code.Timelines.WatermarkOf(clock, watermarks);
    }

    /// <summary>Converts a block of pairs from the task's state into items, and passes them downstream.</summary>
    /// <param name="pairs">The pairs.</param>
    /// <param name="sign">The items' <see cref="Sign"/>.</param>
    /// <param name="regroupSign">Their sign for the operators that follow changes.</param>
    public void Drain(byte[] pairs, int sign = 1, int regroupSign = 1)
    {
        SetSign(sign, regroupSign);
        _setAsideInRebuild = sign == 0 ? _setAsideInRebuild : regroupSign == 0 ? [] : null;
        PairReceiver? receiver = null;
        for (var pair = new PairBlockReader(pairs); pair.MoveNext();)
        {
            if (pair.BeginsWindow)
            {
                receiver?.Complete();
                var window = pair.Window;
                Windows = window.HasRows ? WithoutWindow : [window with { Merges = false }];
                Time = new ItemTime(window.HasRows ? window.Start : window.End - 1, window.Kind, 0, _watermark);
                Stamper?.BeginWindow(window, sign);
                receiver = window.HasRows ? null : _drain?.Invoke();
            }

            if (pair.Window.HasRows)
                TakeLate(pair.Window, pair.Key, pair.Value);

            receiver?.Take(pair.Key, pair.Value);
        }

        receiver?.Complete();
        Windows = WithoutWindow;
    }

    /// <summary>Retracts some pairs and adds others.</summary>
    /// <param name="removed">The pairs to retract.</param>
    /// <param name="added">The pairs to add.</param>
    /// <param name="rebuilt">The state if downstream operators are being rebuilt. They receive all its rows instead of the changes.</param>
    public void DrainChanges(byte[] removed, byte[] added, KeyedState? rebuilt)
    {
        var rebuilds = rebuilt is not null && Edges.Any(edge => edge.SupportsRetraction);
        Drain(removed, sign: -1, regroupSign: rebuilds ? 0 : -1);
        Drain(added, sign: 1, regroupSign: rebuilds ? 0 : 1);
        Drain(rebuilds ? rebuilt!.Snapshot(null) : [], sign: 0, regroupSign: 1);
    }

    /// <summary>Sets whether the next items are added or retracted. See <see cref="Drain"/>.</summary>
    public void SetSign(int sign, int? regroupSign = null)
    {
        Sign = sign;
        _edges.ForEach(edge => edge.Sign = edge.SupportsRetraction ? regroupSign ?? sign : Math.Max(0, sign));
    }

    /// <summary>Gives the next results of an <see cref="OperatorState"/> their key and event time.</summary>
    public void BeginResults(ReadOnlySpan<byte> key, long time, DateTimeKind kind)
    {
        Begin(key);
        Time = new ItemTime(time, kind, 0, _watermark);
    }

    /// <summary>Captures the current item's context, so that another task can <see cref="Resume"/> it.</summary>
    public ItemOrigin Suspend()
    {
        byte[] order = [];
        if (Run.IsSimulated)
        {
            var place = new RowWriter();
            WritePlace(place);
            order = place.Written.ToArray();
        }

        return new(Time, HasWindows ? Windows[0] : null, PlaceOfItem(), order, IsEvent);
    }

    /// <summary>Treats the next item as the one that was suspended.</summary>
    public void Resume(ItemOrigin origin) =>
        (_resumed, Time, Windows) = (origin, origin.Time, origin.Window is { } window ? [window] : WithoutWindow);

    /// <summary>Sets a savepoint before an item.</summary>
    public void Mark()
    {
        (_markedWindows, _markedTime) = (Windows, Time);
        Part?.Clocks.Times.CopyTo(_markedClocks, 0);
        _outputs.ForEach(static output => output.Mark());
    }

    /// <summary>Applies the current item's pending pairs.</summary>
    public void Accept() => _edges.ForEach(static edge => edge.Accept());

    /// <summary>Undoes an item's effects since <see cref="Mark"/>. If the policy allows no undo, the error ends the run instead.</summary>
    public void Undo()
    {
        if (Policy.MayUndo)
        {
            (Windows, Time, Straggler) = (_markedWindows, _markedTime, null);
            _markedClocks.CopyTo(Part?.Clocks.Times ?? _markedClocks, 0);
            _outputs.ForEach(static output => output.Undo());
            _edges.ForEach(static edge => edge.Discard());
        }
    }

    /// <exception cref="HeldException">The policy is to wait.</exception>
    public override void Fail<T>(T item, Exception error)
    {
        // The item is not to blame, and must not become a dead letter.
        if (MemoryExceededException.Find(error) is not null)
            ExceptionDispatchInfo.Throw(error);

        var letter = LetterOf(item, error.Message);
        if (!Policy.Allows(letter))
            throw new HeldException(letter, details: Failures.DetailsOf(error));

        // A retracted item was already set aside when it was added.
        if (Sign > 0 || (Sign == 0 && _setAsideInRebuild?.Contains(letter) != true))
        {
            if (Sign > 0)
                _setAsideInRebuild?.Add(letter);

            SetAside(letter);
        }
    }

    public DeadLetter LetterOf<T>(T item, string error) => new(BadEvents.TextOf(item, Code.Json), PlaceOfItem(), error);

    public void SetAside(DeadLetter letter)
    {
        Outcomes.Add(new EventCounts { SetAside = 1, LastSetAside = letter });
        LetterReceivers.ForEach(receiver => receiver.Take(letter));
    }

    public override void WriteArrival(RowWriter to)
    {
        if (Stamper is null)
            WritePosition(to);
        else
            Stamper.WritePosition(to);
    }

    /// <summary>Writes the key that identifies a result. An update has the same key. Results directly from events have none.</summary>
    public void WritePlace(RowWriter to)
    {
        if (_resumed.Order is { } order)
        {
            // One item may have several results.
            if (order is [not Publisher.Appended, ..])
                to.Write(Publisher.Appended);

            to.Write(order);
        }
        else if (IsOperator)
        {
            to.Write(Publisher.Appended);
            to.WriteWord((ulong)Time.Ticks, sizeof(long));
            Positions = 0;
            WritePosition(to);
        }
        else if (_task > 0)
        {
            Windows[0].Write(to);
            WritePosition(to);
        }
    }

    /// <summary>Adds the results written since the last call, and their stamps, to the sections of a document.</summary>
    public void TakeResults(List<(int Slot, byte[] Bytes)> into)
    {
        foreach (var output in _outputs.Where(output => output.Rows.Length > 0))
        {
            var slot = Code.SinkSlots[output.Number];
            into.Add((slot, output.Rows.Written.ToArray()));
            output.Rows.Length = 0;
            if (output.Stamps is { } stamps)
            {
                into.Add((StoredSections.StampSlot(slot), stamps.Written.ToArray()));
                stamps.Length = 0;
            }
        }
    }

    private string PlaceOfItem()
    {
        var window = Windows[0].IsForever ? "" : $", from {Windows[0].StartTime:O}";
        var what = IsOperator ? "an item" : "a result";
        return Part?.Place ?? _resumed.Place ?? $"{what} of {Code.TitleOf(_task)}{window}";
    }

    private void TakeLate(in TimeWindow window, ReadOnlySpan<byte> key, long count)
    {
        if (Code.LatenessTaskOf(((Node)Code.NodeOf(_task)).Parts.Inputs[0]) != _task)
            return;

        var row = Stragglers.RowOf(key, out var isByIdleness).ToArray();
        Outcomes.Add(new EventCounts { Late = count, LateByIdleness = isByIdleness ? count : 0 });
        var place = new RowWriter();
        window.Write(place);
        place.Write(key);
        for (Begin(place.Written); count > 0; count--)
            _late?.Invoke(row);
    }
}

/// <summary>The results that a task has for an output.</summary>
internal sealed class ResultBuffer(int number, bool hasStamps)
{
    private (int Rows, int Stamps) _marked;

    public int Number { get; } = number;

    public RowWriter Rows { get; } = new();

    public RowWriter? Stamps { get; } = hasStamps ? new() : null;

    /// <summary>Remembers the lengths before an item.</summary>
    public void Mark() => _marked = (Rows.Length, Stamps?.Length ?? 0);

    public void Undo()
    {
        Rows.Length = _marked.Rows;
        Stamps?.Length = _marked.Stamps;
    }
}
