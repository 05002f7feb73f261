using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// The event times of a pipeline. Each <c>WithTime</c> on events has a clock in each part of its sources. Clocks whose events meet in a
/// window form a timeline, which has one watermark.
/// </summary>
internal sealed class Timelines
{
    private readonly StreamCode _code;
    private readonly List<Node> _clocks;

    // A timeline has the number of one of its clocks. A task without time has none.
    private readonly int[] _lineOfClock;
    private readonly int?[] _lineOfTask;

    public Timelines(StreamCode code, IEnumerable<Node> nodes)
    {
        _code = code;
        _clocks = [.. nodes.Where(node => node is ITimeNode && code.IsIn(node, 0))];
        _lineOfClock = [.. Enumerable.Range(0, _clocks.Count)];
        List<int>[] ofTasks = [[], .. Enumerable.Range(1, code.Tasks - 1).Select(task => (Node)code.NodeOf(task))
            .Select(node => NeedsTime(node) ? ClocksBefore(node).ToList() : [])];
        foreach (var clocks in ofTasks)
            clocks.ForEach(clock => _lineOfClock.AsSpan().Replace(_lineOfClock[clock], _lineOfClock[clocks[0]]));

        _lineOfTask = [.. ofTasks.Select(clocks => clocks.Count > 0 ? _lineOfClock[clocks[0]] : (int?)null)];
    }

    /// <summary>The number of clocks.</summary>
    public int Count => _clocks.Count;

    /// <summary>The number of a node's clock, or -1 if the node sees only results.</summary>
    public int ClockOf(Node node) => _clocks.IndexOf(node);

    public TimeSettings SettingsOf(int clock) => ((ITimeNode)_clocks[clock]).Settings;

    /// <summary>The clocks that a source's events reach.</summary>
    public int[] ClocksOf(Node source) => [.. Enumerable.Range(0, Count).Where(clock => Reads(_clocks[clock], source))];

    /// <summary>Whether an operator's results keep the times of their events. Sessions have no bound on how far back these lie.</summary>
    public bool KeepsTime(IGatheringNode node) => node is IDistinctNode && EventTime.WindowsOf(node) is { IsSession: false }
        && _code.Edges.Any(edge => edge.From > 0 && _code.NodeOf(edge.From) == node
            && (_code.NodeOf(edge.To) is IOperatorNode { HasTime: true } || EventTime.WindowsOf(_code.NodeOf(edge.To)) is not null));

    /// <summary>False for the edge to a table that has another time than the events that are joined with it.</summary>
    public bool CarriesTime(StreamEdge edge) => EventTime.InputsOf((Node)_code.NodeOf(edge.To)).Any(input => _code.IsIn(input, edge.From));

    /// <summary>The latest watermark of any operator that receives a clock's events.</summary>
    public long WatermarkOf(int clock, Watermarks watermarks) => SlotsOf(_lineOfClock[clock]).Max(slot => watermarks.Of(slot.Slot));

    /// <summary>Reads a silo's event time: over all clocks, and by operator slot if the operators differ.</summary>
    public (SiloClock All, Dictionary<int, SiloClock>? Slots) Read(IReadOnlyList<PartInput> parts)
    {
        var lines = _lineOfClock.Distinct().ToList();
        if (lines.Count < 2 && !Enumerable.Range(1, _code.Tasks - 1).Any(task => KeepsTime(_code.NodeOf(task))))
            return (Of(null), null);

        var slots =
            from line in lines
            let clock = Of(line)
            from slot in SlotsOf(line)
            select KeyValuePair.Create(slot.Slot, clock.Select(time => Reaches(slot.Task, time)));
        return (Of(null), slots.ToDictionary());

        SiloClock Of(int? line) => parts.Aggregate(default(SiloClock), (all, part) => part.Clocks.Own
            .Where(clock => line is null || _lineOfClock[clock] == line)
            .Aggregate(all, (found, clock) => part.Clocks.AddTo(found, clock)));
    }

    private static bool NeedsTime(Node node) =>
        EventTime.HasWindows(node) || node is IKeptRowsNode { Expires: true } or IOperatorNode { HasTime: true }
        || ExpirySettings.Of(node) is { ByEventTime: true };

    private static bool Reads(Node node, Node source) =>
        node == source || (node is not IGatheringNode && node.Parts.Inputs.Any(input => Reads(input, source)));

    /// <summary>A later <c>WithTime</c> replaces the time of events, but results still come when their windows close.</summary>
    private IEnumerable<int> ClocksBefore(Node node, bool isReplaced = false) => EventTime.InputsOf(node)
        .SelectMany(input => ClocksBefore(input, node is ITimeNode || (isReplaced && node is not IGatheringNode)))
        .Concat(!isReplaced && ClockOf(node) is >= 0 and var clock ? [clock] : []);

    /// <summary>A timeline without an operator has a slot of its own, below zero.</summary>
    private IEnumerable<(int Task, int Slot)> SlotsOf(int line) => Enumerable.Range(1, _code.Tasks - 1)
        .Where(task => _lineOfTask[task] == line).Select(task => (task, _code.StateSlots[task - 1])).DefaultIfEmpty((0, -1 - line));

    /// <summary>A task's watermark, given its timeline's. An open upstream window may still emit events as early as its start.</summary>
    private long Reaches(int task, long time) => _code.Edges.Where(edge => edge.To == task && edge.From > 0)
        .Where(CarriesTime)
        .Select(edge => _code.NodeOf(edge.From) is var node && KeepsTime(node)
            ? new FixedWindows(EventTime.WindowsOf(node)!).FirstOpen(Reaches(edge.From, time))
            : Reaches(edge.From, time))
        .DefaultIfEmpty(time).Min();
}
