using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// A stream's pipeline, cut into tasks that each silo has: task 0 reads the sources, and each operator that gathers items by their keys is a task of its own.
/// Tasks come after those that feed them.
/// </summary>
internal sealed class StreamCode
{
    private readonly Dictionary<Node, HashSet<int>> _tasks = new(ReferenceEqualityComparer.Instance);
    private readonly List<IEventNode> _sources = [];
    private readonly List<IGatheringNode> _gatherings = [];
    private readonly List<StreamEdge> _edges = [];

    public StreamCode(Node root, StreamPlan? slots = null)
    {
        Outputs = [.. root.Parts.Inputs.OfType<IOutputNode>()];
        Views = [.. root.Parts.Inputs.OfType<IViewNode>()];
        foreach (var output in root.Parts.Inputs)
        {
            TasksOf(output);
        }

        StateSlots = [.. slots?.Of(PieceKind.State).Select(piece => piece.Slot) ?? Enumerable.Range(0, _gatherings.Count)];
        SinkSlots = [.. slots?.Of(PieceKind.Sink).Select(piece => piece.Slot) ?? Enumerable.Range(0, Outputs.Count)];
    }

    public IReadOnlyList<IEventNode> Sources => _sources;

    public IReadOnlyList<IOutputNode> Outputs { get; }

    public IReadOnlyList<IViewNode> Views { get; }

    /// <summary>The <see cref="StreamPiece.Slot"/> of each task but the first.</summary>
    public IReadOnlyList<int> StateSlots { get; }

    /// <summary>The <see cref="StreamPiece.Slot"/> of each output.</summary>
    public IReadOnlyList<int> SinkSlots { get; }

    /// <summary>How many tasks there are.</summary>
    public int Tasks => _gatherings.Count + 1;

    /// <summary>Which tasks feed which.</summary>
    public IReadOnlyList<StreamEdge> Edges => _edges;

    /// <summary>Writes a stream down, with the assemblies that its functions are in.</summary>
    /// <exception cref="ArgumentException">A function uses, or an event is, what cannot be sent.</exception>
    public static PipelinePlan Write(IEnumerable<Node> outputs, out IReadOnlyList<Assembly> assemblies)
    {
        var root = new OutputsNode(new NodeParts([.. outputs.Select(WordsNode.Replace)], []));
        var writer = new PlanWriter(StreamNames.All);
        var plan = writer.Write(root);
        assemblies = writer.Assemblies;
        try
        {
            // The silos connect the operators in the same way, and need the same codecs.
            var code = new StreamCode(root);
            for (var task = 0; task < code.Tasks; task++)
            {
                _ = new StreamFlow(code, task);
            }
        }
        catch (CannotTravelException e)
        {
            throw new ArgumentException($"The type {TypeNames.Of(e.Type)}, which the stream works with, cannot be sent between silos: {e.Reason}", e);
        }

        return plan;
    }

    public static StreamCode Read(PipelinePlan plan, IReadOnlyList<Assembly> assemblies, StreamPlan? slots = null) =>
        new(new PlanReader(assemblies, StreamNames.All, joinsEqual: true).Read(plan.Root), slots);

    /// <summary>The operator whose items a task makes. Task 0 has none.</summary>
    public IGatheringNode NodeOf(int task) => _gatherings[task - 1];

    /// <summary>The tasks whose state a view shows.</summary>
    public IEnumerable<int> TasksOfView(int view) => _tasks[(Node)Views[view]];

    public bool IsIn(Node node, int task) => _tasks.TryGetValue(node, out var tasks) && tasks.Contains(task);

    /// <summary>The tasks that a node's items come from.</summary>
    private HashSet<int> TasksOf(Node node)
    {
        if (_tasks.TryGetValue(node, out var known))
        {
            return known;
        }

        HashSet<int> tasks = [.. node.Parts.Inputs.SelectMany(TasksOf)];
        if (node is IEventNode source)
        {
            _sources.Add(source);
            tasks = [0];
        }
        else if (node is IGatheringNode gathering)
        {
            _gatherings.Add(gathering);
            foreach (var task in tasks.Order())
            {
                _edges.Add(new StreamEdge(_edges.Count, task, _gatherings.Count));
            }

            tasks = [_gatherings.Count];
        }

        return _tasks[node] = tasks;
    }
}

/// <summary>A way that pairs take from one task to another, between each two silos.</summary>
internal sealed record StreamEdge(int Number, int From, int To);
