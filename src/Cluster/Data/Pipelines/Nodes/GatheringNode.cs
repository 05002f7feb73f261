namespace Cluster.Data.Pipelines;

/// <summary>
/// A node whose items come from pairs of a key and a value, which the silos shuffle, fold and sort by the key's bytes. Each silo has some
/// of the partitions, and makes of them what the next shuffle needs.
/// </summary>
internal interface IGatheringNode
{
    /// <summary>True when pairs of one key are folded by adding their values.</summary>
    bool Sums { get; }

    /// <summary>True when all pairs must come to one partition, as few as they are.</summary>
    bool IsWhole { get; }

    /// <summary>Connects the inputs to what takes the pairs.</summary>
    void Feed(Flow flow, MapOutput output);

    /// <summary>The value that stands for both.</summary>
    long Fold(ReadOnlySpan<byte> key, long left, long right);

    /// <summary>How many of a key's first bytes say which partition it belongs to.</summary>
    int PlaceLength(ReadOnlySpan<byte> key);
}

/// <summary>
/// Makes items of a partition's folded pairs, which come in the order of their keys. Calls <see cref="Flow.Begin"/> before it hands on what
/// is made of a key.
/// </summary>
internal abstract class Draining
{
    public abstract void Take(ReadOnlySpan<byte> key, long value);

    public abstract void Complete();
}

/// <inheritdoc cref="IGatheringNode"/>
internal abstract class GatheringNode<T>(NodeParts parts) : Node<T>(parts), IGatheringNode
{
    public sealed override bool IsGathering => true;

    public virtual bool Sums => true;

    public virtual bool IsWhole => false;

    public abstract void Feed(Flow flow, MapOutput output);

    public virtual long Fold(ReadOnlySpan<byte> key, long left, long right) => checked(left + right);

    public virtual int PlaceLength(ReadOnlySpan<byte> key) => key.Length;

    /// <summary>What turns the folded pairs into items for the receiver.</summary>
    public abstract Draining Drain(Flow flow, Receiver<T> next);

    /// <summary>Connected by the flow, which has the pairs.</summary>
    public sealed override void Connect(Flow flow, Receiver<T> next) =>
        throw new InvalidOperationException("A flow connects a gathering node by its pairs.");

    /// <summary>The codec whose bytes decide the order and the equality of this node's keys.</summary>
    protected Codec<TKey> Compared<TKey>(Flow flow) =>
        (Parts.IgnoresKinds ? flow.KeysWithoutKinds : flow.Keys).Get<TKey>(Parts.LayoutOf(StoredType.Key));
}

/// <summary>Receives the items that pairs are made of.</summary>
internal abstract class Feeding<T>(MapOutput output) : Receiver<T>
{
    protected RowWriter Key { get; } = new();

    protected MapOutput Output => output;

    public override void Complete()
    {
    }

    protected void Emit(long value = 1) => output.Emit(Key.Written, value);
}
