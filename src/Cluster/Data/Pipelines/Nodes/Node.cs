using System.Globalization;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>A node's constructor arguments. The client sends them, and the silos rebuild the node from them.</summary>
/// <param name="Inputs">The datasets that it reads.</param>
/// <param name="Functions">The user's functions.</param>
/// <param name="Settings">The operator's serialized settings, or null.</param>
internal sealed record NodeParts(IReadOnlyList<Node> Inputs, IReadOnlyList<Delegate> Functions, string? Settings = null)
{
    /// <summary>See <see cref="PlanNode.IgnoresKinds"/>. A stream sets it when it is loaded, to match the stored keys.</summary>
    public bool IgnoresKinds { get; set; }

    /// <inheritdoc cref="PlanNode.StateName"/>
    public string? StateName { get; init; }

    /// <summary>Set when a stream is loaded, if the operator's state has the layouts of an earlier build.</summary>
    public Dictionary<string, TypeShape>? Layouts { get; set; }

    /// <summary>The layout for a <see cref="StoredType.Role"/>, or null for that of the type itself.</summary>
    public TypeShape? LayoutOf(string role) => Layouts?.GetValueOrDefault(role);
}

/// <summary>An operator of a pipeline with its inputs. It does nothing until a <see cref="Flow"/> connects it.</summary>
internal abstract class Node(NodeParts parts)
{
    public NodeParts Parts { get; } = parts;

    /// <summary>True for operators that need all items of their inputs, not one at a time.</summary>
    public virtual bool IsGathering => false;

    /// <summary>
    /// True when the node and all below it work on one item at a time, so that each part of the input can be mapped by itself.
    /// </summary>
    public bool IsMapped => !IsGathering && Parts.Inputs.All(input => input.IsMapped);

    /// <summary>Whether the order of the items comes from a sort. The operators that follow must keep it, as those of LINQ do.</summary>
    public virtual bool IsSorted => FollowsSort;

    /// <summary>Whether the items come in another order than that of their positions. A later shuffle restores it.</summary>
    public virtual bool IsScattered => !IsGathering && Parts.Inputs.Any(input => input.IsScattered);

    /// <summary>The type of the keys that the operator compares, or null.</summary>
    public virtual Type? KeyType => null;

    /// <summary>The types of the values that the operator sorts by.</summary>
    public virtual IEnumerable<Type> SortedTypes => [];

    /// <summary>Whether the operator's function is meant to have side effects.</summary>
    public virtual bool IsCall => false;

    /// <summary>Whether an input <see cref="IsSorted"/>.</summary>
    protected bool FollowsSort { get; } = parts.Inputs.Any(input => input.IsSorted);

    /// <summary>The same operator over other inputs.</summary>
    public Node With(IReadOnlyList<Node> inputs) => (Node)Activator.CreateInstance(GetType(), Parts with { Inputs = inputs })!;

    /// <summary>A dataset with the same items in the same order, carried to the next stage.</summary>
    public abstract Node Carried();

    /// <summary>Connects the node to the pipeline's result sink.</summary>
    public abstract void Connect(Flow flow, ResultSink result);
}

/// <summary>An operator that produces items of a given type.</summary>
internal abstract class Node<T>(NodeParts parts) : Node(parts)
{
    /// <summary>Sends the items to a receiver once the flow runs.</summary>
    public abstract void Connect(Flow flow, Receiver<T> next);

    public sealed override void Connect(Flow flow, ResultSink result) => flow.Connect(this, result.Open<T>());

    public sealed override Node Carried() => new CarryNode<T>(new NodeParts([this], []));

    /// <summary>The first items of this dataset.</summary>
    public virtual Node<T> First(int count) => new CarryNode<T>(new NodeParts([this], [], count.ToString(CultureInfo.InvariantCulture)));

    /// <summary>This sort with one more key.</summary>
    public virtual Node<T> ThenBy(Delegate keySelector, bool descending) =>
        throw new InvalidOperationException("ThenBy and ThenByDescending must directly follow OrderBy, OrderByDescending or each other.");

    protected Node<TInput> Input<TInput>(int index = 0) => (Node<TInput>)Parts.Inputs[index];
}

/// <summary>Where the items of a pipeline's last dataset go.</summary>
internal abstract class ResultSink
{
    public abstract Receiver<T> Open<T>();
}

/// <summary>One task's execution of the nodes between its input (files or a shuffle) and the next shuffles.</summary>
internal abstract class Flow
{
    private readonly RowWriter _origin = new();

    /// <summary>The index, in dataset order, of the source or shuffle that the current items come from.</summary>
    public byte Origin { get; set; }

    /// <summary>The last argument of <see cref="Begin"/>.</summary>
    public ReadOnlySpan<byte> CurrentPart => _origin.Written;

    /// <summary>How many positions were written since <see cref="Begin"/>.</summary>
    public ulong Positions { get; set; }

    /// <summary>Codecs whose bytes sort as the values do.</summary>
    public CodecSet Keys { get; } = new(forKeys: true);

    /// <summary>Like <see cref="Keys"/>, but times that differ only in their kinds get the same bytes.</summary>
    public CodecSet KeysWithoutKinds { get; } = new(forKeys: true) { IgnoresKinds = true };

    /// <summary>Codecs that keep values as they are.</summary>
    public CodecSet Rows { get; } = new(forKeys: false);

    /// <summary>Whether exceptions from user functions go to <see cref="Fail"/>. Otherwise they fail the task.</summary>
    public bool HandlesErrors { get; protected init; }

    /// <summary>Whether positions give all items one order that is the same in every run. In a stream they do not.</summary>
    public virtual bool IsOrdered => true;

    /// <summary>The limit for the items that a join holds for one key, in bytes.</summary>
    public long MaxHeldBytes { get; init; } = MemoryShares.Current.Held;

    /// <summary>Sets an item aside for which a function has thrown, or throws an exception that names it.</summary>
    public virtual void Fail<T>(T item, Exception error) => throw new NotSupportedException("This flow handles no errors.");

    /// <summary>Connects a node to the receiver of its items.</summary>
    public abstract void Connect<T>(Node<T> node, Receiver<T> next);

    /// <summary>Connects a source: its files will be read into the receiver.</summary>
    public abstract void Read<T>(SourceNode<T> source, Receiver<T> next);

    /// <summary>Returns a receiver that writes items to a table's data files, and emits a description of each file.</summary>
    public virtual Receiver<T> WriteTable<T>(MapOutput files) => throw new NotSupportedException("This flow writes no table.");

    /// <summary>Loads a published model, once for each job and silo.</summary>
    public virtual TaskModel OpenModel(PinnedModel model) => throw new NotSupportedException("This flow has no models.");

    /// <summary>
    /// Identifies the input part or shuffle key that the next items derive from. The bytes must sort in item order, and be unique among the
    /// stage's tasks.
    /// </summary>
    public void Begin(ReadOnlySpan<byte> part)
    {
        _origin.Length = 0;
        _origin.Write(part);
        Positions = 0;
    }

    /// <summary>
    /// Writes the next position, from which item order is restored after a shuffle. It does not depend on how the work was distributed, so
    /// a retry writes the same positions.
    /// </summary>
    public void WritePosition(RowWriter to)
    {
        to.Write(Origin);
        to.WriteEnded(_origin.Written);
        to.WriteNumber(Positions++);
    }

    /// <summary>Writes the position by which a join sorts the items of a key.</summary>
    public virtual void WriteArrival(RowWriter to) => WritePosition(to);

    /// <summary>Returns the length of the position at the start of the bytes.</summary>
    public static int LengthOfPosition(ReadOnlySpan<byte> bytes)
    {
        var end = 1;
        do
            end += bytes[end..].IndexOf((byte)0) + 2;
        while (bytes[end - 1] != 0);

        return end + 1 + bytes[end];
    }
}
