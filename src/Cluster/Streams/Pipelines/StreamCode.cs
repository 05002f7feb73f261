using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// A stream's pipeline, divided into tasks that run on every silo. Task 0 reads the sources, and each operator that gathers items by key is
/// a separate task.
/// </summary>
internal sealed class StreamCode
{
    private readonly Dictionary<Node, HashSet<int>> _tasks = new(ReferenceEqualityComparer.Instance);
    private readonly List<Node> _nodes = [];
    private readonly List<IGatheringNode> _gatherings;
    private readonly ConcurrentDictionary<int, string> _titles = [];
    private readonly List<StreamEdge> _edges = [];

    public StreamCode(Node root, StreamPlan? slots = null)
    {
        Outputs = [.. root.Parts.Inputs.OfType<IOutputNode>()];
        Views = [.. root.Parts.Inputs.OfType<IViewNode>()];
        Collect(root);
        Sources = [.. _nodes.OfType<IEventNode>()];
        _gatherings = [.. _nodes.OfType<IGatheringNode>()];
        _nodes.ForEach(node => TasksOf(node));
        for (var task = 1; task < Tasks; task++)
        {
            foreach (var from in ((Node)NodeOf(task)).Parts.Inputs.SelectMany(TasksOf).Distinct().Order())
                _edges.Add(new StreamEdge(_edges.Count, from, task));
        }

        StateSlots = [.. slots?.Of(PieceKind.State).Select(piece => piece.Slot) ?? Enumerable.Range(0, _gatherings.Count)];
        SinkSlots = [.. slots?.Of(PieceKind.Sink).Select(piece => piece.Slot) ?? Enumerable.Range(0, Outputs.Count)];
        foreach (var node in _gatherings.Cast<Node>())
            node.Parts.IgnoresKinds = TimeKeys.AreIn(node.KeyType);

        foreach (var (node, piece) in _gatherings.Cast<Node>().Zip(slots?.Of(PieceKind.State) ?? []))
            (node.Parts.Layouts, node.Parts.IgnoresKinds) = (StoredTypes.LayoutsOf(piece), piece.IgnoresKinds);

        Timelines = new Timelines(this, _nodes);
        (Sql, IgnoresLaterRows) = (slots?.Sql, slots?.IgnoresLaterRows == true);
    }

    /// <inheritdoc cref="StreamPlan.Sql"/>
    public string? Sql { get; }

    /// <inheritdoc cref="StreamPlan.IgnoresLaterRows"/>
    public bool IgnoresLaterRows { get; }

    /// <summary>The culture under which the user's code runs.</summary>
    public CultureInfo Culture { get; private init; } = CultureInfo.InvariantCulture;

    public IReadOnlyList<IEventNode> Sources { get; }

    public IEnumerable<ICallNode> Calls => _gatherings.OfType<ICallNode>();

    public Timelines Timelines { get; }

    /// <summary>For events as text. The options keep the user's types loaded, so each pipeline has its own.</summary>
    public JsonSerializerOptions Json { get; } = EventJson.Create();

    /// <summary>Whether the stream keeps or copies whole tables.</summary>
    public bool HasTables => _nodes.Exists(node => node is RowQueryNode or IChangingRowsNode or IOutputNode { Sink: MirrorOutput });

    public bool HasDeadLetters => Outputs.Any(output => output.TakesDeadLetters);

    public IReadOnlyList<IOutputNode> Outputs { get; }

    public IReadOnlyList<IViewNode> Views { get; }

    /// <summary>The <see cref="StreamPiece.Slot"/> of each task but the first.</summary>
    public IReadOnlyList<int> StateSlots { get; }

    /// <summary>The <see cref="StreamPiece.Slot"/> of each output.</summary>
    public IReadOnlyList<int> SinkSlots { get; }

    /// <summary>The number of tasks.</summary>
    public int Tasks => _gatherings.Count + 1;

    /// <summary>The connections between the tasks.</summary>
    public IReadOnlyList<StreamEdge> Edges => _edges;

    /// <summary>Serializes a pipeline, and lists the assemblies that contain its functions.</summary>
    /// <exception cref="ArgumentException">A captured value or an event cannot be serialized, or changes would be lost.</exception>
    public static PipelinePlan Write(IEnumerable<Node> outputs, out IReadOnlyList<Assembly> assemblies)
    {
        var root = ILiveRowsNode.ShareSources(new OutputsNode(new NodeParts([.. outputs.Select(WordsNode.Replace)], [])));
        var writer = new PlanWriter(StreamNames.All);
        var plan = writer.Write(root);
        assemblies = writer.Assemblies;
        try
        {
            // The silos connect the operators in the same way, and need the same codecs.
            var code = new StreamCode(root);
            ChangingResults.Check(code);
            for (var task = 0; task < code.Tasks; task++)
                _ = new StreamFlow(code, task, new BadEvents(hasSink: false, null));
        }
        catch (CannotTravelException e)
        {
            throw new ArgumentException(
                $"{TypeNames.AsSubject(e.Type)}, which the stream works with, cannot be sent between silos: {e.Reason}", e);
        }

        return plan;
    }

    public static StreamCode Read(PipelinePlan plan, IReadOnlyList<Assembly> assemblies, StreamPlan? slots = null) =>
        new(new PlanReader(assemblies, StreamNames.All, joinsEqual: true).Read(plan.Root), slots) { Culture = plan.CreateCulture() };

    /// <summary>The operator that a task runs. Task 0 has none.</summary>
    public IGatheringNode NodeOf(int task) => _gatherings[task - 1];

    /// <summary>The tasks whose state a view shows.</summary>
    public IEnumerable<int> TasksOfView(int view) => _tasks[(Node)Views[view]];

    public bool IsIn(Node node, int task) => _tasks.TryGetValue(node, out var tasks) && tasks.Contains(task);

    public string TitleOf(int task) => _titles.GetOrAdd(task, known => StreamPieces.TitleOf((Node)NodeOf(known)));

    /// <summary>Whether a task has groups that never end, so that its results change.</summary>
    public bool IsRunning(int task) => task > 0 && ChangingResults.Changes((Node)NodeOf(task));

    /// <summary>Whether a task groups running groups. Its state follows from theirs.</summary>
    public bool IsRegrouped(int task) =>
        IsRunning(task) && NodeOf(task) is not IOperatorNode && _edges.TrueForAll(edge => edge.To != task || IsRunning(edge.From));

    /// <summary>The task that decides which events are late for some sessions: the first that gathers them. Null for other nodes.</summary>
    public int? LatenessTaskOf(Node windows) => windows is IWindowNode { Settings: { IsSession: true } settings }
        && _gatherings.FindIndex(node => EventTime.WindowsOf(node) == settings with { IsLate = false }
            && ((Node)node).Parts.Inputs[0].Parts.Inputs[0] == windows.Parts.Inputs[0]) is >= 0 and var index
        ? index + 1
        : null;

    /// <summary>Whether <c>Late()</c> takes the late events of some sessions.</summary>
    public bool KeepsLate(Node windows) =>
        LatenessTaskOf(windows) is { } task
        && _nodes.Exists(node => node is IWindowNode { Settings.IsLate: true } && LatenessTaskOf(node) == task);

    /// <summary>Lists the nodes, each after its inputs. Stored streams rely on this order of their sources and operators.</summary>
    private void Collect(Node node)
    {
        if (!_nodes.Contains(node))
        {
            node.Parts.Inputs.ToList().ForEach(Collect);
            _nodes.Add(node);
        }
    }

    /// <summary>The tasks that a node's items come from.</summary>
    private HashSet<int> TasksOf(Node node) => _tasks.GetValueOrDefault(node) ?? (_tasks[node] = node switch
    {
        IEventNode => [0],
        IGatheringNode gathering => [_gatherings.IndexOf(gathering) + 1],
        IWindowNode { Settings.IsLate: true } when LatenessTaskOf(node) is { } task => [task],
        _ => [.. node.Parts.Inputs.SelectMany(TasksOf)],
    });
}

/// <summary>A connection from one task to another. It has a channel between every two silos.</summary>
internal sealed record StreamEdge(int Number, int From, int To);
