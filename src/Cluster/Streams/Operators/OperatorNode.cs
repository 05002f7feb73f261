using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>An operator that receives its events one by one, not as folded pairs, and has its own kind of state.</summary>
internal interface IOperatorNode : IGatheringNode
{
    string Title { get; }

    /// <summary>
    /// The values that determine whether a new build keeps the state: strings that must be equal, each <see cref="StoredType"/>, and the
    /// key selector as a delegate if a named operator may change it.
    /// </summary>
    IEnumerable<object?> Form { get; }

    /// <summary>Whether the operator gets the watermark of its inputs, and its results have event time.</summary>
    bool HasTime { get; }

    /// <summary>Whether the operator may retract its results.</summary>
    bool Changes { get; }

    /// <summary>Whether a result stays in the window of the item that it was made of.</summary>
    bool KeepsWindows { get; }

    /// <summary>The input whose order decides the values of the results, or null.</summary>
    Node? OrderedInput { get; }

    /// <summary>Whether a record yields results as soon as it arrives, and these depend on the records before it.</summary>
    bool EmitsOnArrival { get; }

    /// <summary>Whether an input may retract its items.</summary>
    bool TakesChanges(int input);

    /// <summary>Whether an input holds back the operator's watermark.</summary>
    bool TakesTime(int input);

    /// <summary>Creates an empty state at a committed epoch.</summary>
    OperatorState Open(long epoch);
}

/// <inheritdoc cref="IOperatorNode"/>
internal abstract class OperatorNode<T>(NodeParts parts) : GatheringNode<T>(parts), IOperatorNode
{
    public abstract string Title { get; }

    public abstract IEnumerable<object?> Form { get; }

    public virtual bool HasTime => EventTime.InputsOf(this).All(EventTime.IsKnown);

    public virtual bool Changes => false;

    public virtual bool KeepsWindows => false;

    public virtual Node? OrderedInput => null;

    public virtual bool EmitsOnArrival => false;

    public virtual bool TakesChanges(int input) => false;

    public virtual bool TakesTime(int input) => true;

    public abstract OperatorState Open(long epoch);

    /// <summary>Connects the inputs, in the task that sends their items.</summary>
    public abstract void Feed(StreamFlow flow, EventOutput output);

    public sealed override void Feed(Flow flow, MapOutput output) => Feed((StreamFlow)flow, ((EdgeOutput)output).Events!);

    public override PairReceiver Drain(Flow flow, Receiver<T> next) =>
        throw new NotSupportedException("An operator's state emits its results itself.");
}
