using System.Globalization;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>What a node is made of: the same on the client, which sends it, and on the silos, which make it anew.</summary>
/// <param name="Inputs">The datasets that it reads.</param>
/// <param name="Functions">The user's functions.</param>
/// <param name="Settings">What else it needs, as text, or null.</param>
internal sealed record NodeParts(IReadOnlyList<Node> Inputs, IReadOnlyList<Delegate> Functions, string? Settings = null)
{
    /// <inheritdoc cref="PlanNode.IgnoresKinds"/>
    public bool IgnoresKinds { get; init; }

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

    /// <summary>True when a silo of version 0.2 knows the operator but would run this use of it wrongly.</summary>
    public virtual bool IsExtended => false;

    /// <summary>The type of the keys that the operator compares, or null.</summary>
    public virtual Type? KeyType => null;

    /// <summary>The same operator over other inputs.</summary>
    public Node With(IReadOnlyList<Node> inputs) => (Node)Activator.CreateInstance(GetType(), Parts with { Inputs = inputs })!;

    /// <summary>A dataset with the same items in the same order, carried to the next stage.</summary>
    public abstract Node Carried();

    /// <summary>Connects the node to where the pipeline's result goes.</summary>
    public abstract void Connect(Flow flow, ResultSink result);
}

/// <summary>An operator that yields items of a type.</summary>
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

/// <summary>A run of nodes by one task: between the files or the last shuffle, and the next shuffles.</summary>
internal abstract class Flow
{
    private readonly RowWriter _origin = new();

    /// <summary>Which of the pipeline's sources or shuffles the items come from that are at work, in the order of the datasets.</summary>
    public byte Origin { get; set; }

    /// <summary>What <see cref="Begin"/> was last given.</summary>
    public ReadOnlySpan<byte> CurrentPart => _origin.Written;

    /// <summary>How many positions were written since <see cref="Begin"/>.</summary>
    public ulong Positions { get; set; }

    /// <summary>Codecs whose bytes sort as the values do.</summary>
    public CodecSet Keys { get; } = new(forKeys: true);

    /// <summary>Like <see cref="Keys"/>, but times that differ only in their kinds get the same bytes.</summary>
    public CodecSet KeysWithoutKinds { get; } = new(forKeys: true) { IgnoresKinds = true };

    /// <summary>Codecs that keep values as they are.</summary>
    public CodecSet Rows { get; } = new(forKeys: false);

    /// <summary>Whether <see cref="Fail"/> gets what the user's functions throw. Otherwise that ends the task.</summary>
    public bool HandlesErrors { get; protected init; }

    /// <summary>Whether positions give all items one order that is the same in every run. In a stream they do not.</summary>
    public virtual bool IsOrdered => true;

    /// <summary>Sets an item aside for which a function has thrown, or throws an exception that names it.</summary>
    public virtual void Fail<T>(T item, Exception error) => throw new NotSupportedException("This flow handles no errors.");

    /// <summary>Connects a node to what receives its items.</summary>
    public abstract void Connect<T>(Node<T> node, Receiver<T> next);

    /// <summary>Connects a source: its files will be read into the receiver.</summary>
    public abstract void Read<T>(SourceNode<T> source, Receiver<T> next);

    /// <summary>Returns a receiver that writes items to a table's data files, and emits a description of each file.</summary>
    public virtual Receiver<T> WriteTable<T>(MapOutput files) => throw new NotSupportedException("This flow writes no table.");

    /// <summary>Loads a published model, once for each job and silo.</summary>
    public virtual TaskModel OpenModel(PinnedModel model) => throw new NotSupportedException("This flow has no models.");

    /// <summary>
    /// Says what the next items are made of: a part of the input, or what a shuffle brought together. It sorts as the items do, and no
    /// other task of the stage has the same.
    /// </summary>
    public void Begin(ReadOnlySpan<byte> part)
    {
        _origin.Length = 0;
        _origin.Write(part);
        Positions = 0;
    }

    /// <summary>
    /// Writes a position that comes after all before, so that items can be brought back into their order. It does not depend on how the
    /// work was shared, so an attempt that is made again writes the same.
    /// </summary>
    public void WritePosition(RowWriter to)
    {
        to.Write(Origin);
        to.WriteEnded(_origin.Written);
        to.WriteNumber(Positions++);
    }

    /// <summary>Writes the position by which a join sorts the items of a key.</summary>
    public virtual void WriteArrival(RowWriter to) => WritePosition(to);

    /// <summary>How many bytes the position has that these begin with.</summary>
    public static int LengthOfPosition(ReadOnlySpan<byte> bytes)
    {
        var end = 1;
        do
        {
            end += bytes[end..].IndexOf((byte)0) + 2;
        }
        while (bytes[end - 1] != 0);

        return end + 1 + bytes[end];
    }
}
