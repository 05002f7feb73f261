using System.Reflection;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>
/// A job's pipeline on this silo, cut into stages: the map tasks are stage 0, the tasks that take a partition of shuffle s are stage s + 1,
/// and the write task is the last one. A stage may feed any of the later shuffles.
/// </summary>
internal sealed class PipelineCode
{
    private const int MaxOrigins = 250;
    private readonly Dictionary<Node, Channel> _channels = new(ReferenceEqualityComparer.Instance);
    private readonly List<Node> _sources = [];
    private readonly Dictionary<Node, byte> _origins = new(ReferenceEqualityComparer.Instance);

    public PipelineCode(PipelinePlan plan, IReadOnlyList<Assembly> assemblies)
    {
        var root = Root = new PlanReader(assemblies).Read(plan.Root);

        // The write task only merges, so each task must hand it its items in order.
        root = root.IsScattered ? root.Carried() : root;
        IsCarried = root.IsMapped;
        Result = IsCarried ? root.Carried() : Gathered(root).Carried();
        StagesOf(Result);
        Shuffles = IsCarried ? 1 : _channels[Result].Shuffle;
        Format = plan.Format;
    }

    /// <summary>How the result file is written; null when there is none.</summary>
    public string? Format { get; }

    /// <summary>The last node of the plan.</summary>
    public Node Root { get; }

    public IReadOnlyList<Node> Sources => _sources;

    /// <summary>The last node. The write task merges its pairs, which come sorted from each task.</summary>
    public Node Result { get; }

    /// <summary>
    /// True when the pipeline has no shuffle of its own: the items that the map tasks carry are the result once they are sorted.
    /// </summary>
    public bool IsCarried { get; }

    /// <summary>How many shuffles there are.</summary>
    public int Shuffles { get; }

    /// <summary>The stages whose tasks have a part of the result.</summary>
    public IReadOnlySet<int> ResultFrom => IsCarried ? new HashSet<int> { 1 } : _channels[Result].From;

    /// <summary>A number for each source and shuffle, which rises in the order of the datasets.</summary>
    public byte OriginOf(Node node) => _origins[node];

    /// <summary>The source number that the plan's input files use.</summary>
    public int IndexOf(Node source) => _sources.IndexOf(source);

    /// <summary>The stage that converts a node's pairs to items.</summary>
    public int StageOf(Node node) => node == Result ? Shuffles + 1 : _channels[node].Shuffle + 1;

    /// <summary>The channels that a stage writes to.</summary>
    public IEnumerable<Channel> FedBy(int stage) => _channels.Values.Where(channel => channel.From.Contains(stage));

    /// <summary>The stages that write to a shuffle.</summary>
    public IReadOnlySet<int> StagesBefore(int shuffle) => ChannelsOf(shuffle).SelectMany(channel => channel.From).ToHashSet();

    /// <summary>The shuffles after a stage, null for those that it does not feed.</summary>
    public IReadOnlyList<ShuffleTarget?> TargetsOf(int stage) =>
        [.. Enumerable.Range(stage, Shuffles - stage).Select(shuffle => StagesBefore(shuffle).Contains(stage) ? TargetOf(shuffle) : null)];

    /// <summary>Creates a shuffle's reducer. Pure sums get the word count reducer, for which folding has a fast path.</summary>
    public Reducer CreateReducer(int shuffle) => ChannelsOf(shuffle) is var channels && channels.TrueForAll(channel => channel.Node.Sums)
        ? new WordCountReducer()
        : new ChannelReducer(channels);

    /// <summary>The number that a channel's keys begin with, when a shuffle has several.</summary>
    public byte? PrefixOf(Channel channel) => ChannelsOf(channel.Shuffle) is { Count: > 1 } several ? (byte)several.IndexOf(channel) : null;

    private ShuffleTarget TargetOf(int shuffle)
    {
        var channels = ChannelsOf(shuffle);
        return new ShuffleTarget(CreateReducer(shuffle), (key, hash, partitions) =>
        {
            var prefix = channels.Count > 1 ? 1 : 0;
            var node = channels[prefix == 0 ? 0 : key[0]].Node;
            if (node.IsWhole)
                return 0;

            var place = prefix + node.PlaceLength(key[prefix..]);
            return Key.PartitionOf(place == key.Length ? hash : Key.Of(key[..place]).Hash, partitions);
        });
    }

    private List<Channel> ChannelsOf(int shuffle) =>
        [.. _channels.Values.Where(channel => channel.Shuffle == shuffle).OrderBy(channel => _origins[(Node)channel.Node])];

    /// <summary>A pipeline whose result comes from shuffles alone.</summary>
    private static Node Gathered(Node node) =>
        node.IsMapped ? node.Carried() : node is IGatheringNode ? node : node.With([.. node.Parts.Inputs.Select(Gathered)]);

    /// <summary>Registers a node and its inputs recursively, and returns the stages that produce its items.</summary>
    private HashSet<int> StagesOf(Node node)
    {
        HashSet<int> stages = node.Parts.Inputs.Count == 0 ? [0] : [.. node.Parts.Inputs.SelectMany(StagesOf)];
        if (node.Parts.Inputs.Count > 0 && node is not IGatheringNode)
            return stages;

        if (_origins.Count == MaxOrigins)
        {
            throw new InvalidOperationException(
                $"It has more than {MaxOrigins} sources and shuffles. Write an intermediate result to a file, and continue from there.");
        }

        _origins.Add(node, (byte)_origins.Count);
        if (node is not IGatheringNode gathering)
        {
            _sources.Add(node);
            return stages;
        }

        var shuffle = stages.Max();
        _channels.Add(node, new Channel(gathering, shuffle, stages));
        return [shuffle + 1];
    }
}

/// <summary>A node's share of a shuffle.</summary>
/// <param name="Node">The node.</param>
/// <param name="Shuffle">The shuffle's number.</param>
/// <param name="From">The stages that its items come from.</param>
internal sealed record Channel(IGatheringNode Node, int Shuffle, IReadOnlySet<int> From);

/// <summary>Folds each pair with its channel's node. With several channels, a key's first byte is the channel number.</summary>
internal sealed class ChannelReducer(IReadOnlyList<Channel> channels) : Reducer
{
    public override long Reduce(ReadOnlySpan<byte> key, long left, long right) =>
        channels.Count == 1 ? channels[0].Node.Fold(key, left, right) : channels[key[0]].Node.Fold(key[1..], left, right);
}

/// <summary>Prefixes keys with the channel number if the shuffle has several channels.</summary>
internal sealed class ChannelOutput(byte? channel) : MapOutput
{
    private readonly RowWriter _key = new();

    /// <summary>The destination of the pairs. Must be set before any is emitted.</summary>
    public MapOutput Target { get; set; } = null!;

    public override void Emit(ReadOnlySpan<byte> key, long value)
    {
        if (channel is { } number)
        {
            _key.Length = 0;
            _key.Write(number);
            _key.Write(key);
            key = _key.Written;
        }

        Target.Emit(key, value);
    }
}
