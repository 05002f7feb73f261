namespace Cluster.Data.Pipelines;

/// <summary>
/// A node that needs a shuffle. The silos partition its key-value pairs, fold them and sort them by key bytes. Each silo then turns its
/// partitions into input for the next shuffle.
/// </summary>
internal interface IGatheringNode
{
    /// <summary>True when pairs of one key are folded by adding their values.</summary>
    bool Sums { get; }

    /// <summary>Whether all pairs must go to one partition. Such nodes emit few pairs.</summary>
    bool IsWhole { get; }

    /// <summary>Connects the inputs to the output that receives the pairs.</summary>
    void Feed(Flow flow, MapOutput output);

    /// <summary>Combines two values of a key.</summary>
    long Fold(ReadOnlySpan<byte> key, long left, long right);

    /// <summary>Returns the length of the key prefix that determines the partition.</summary>
    int PlaceLength(ReadOnlySpan<byte> key);
}

/// <summary>
/// Converts a partition's folded pairs, which arrive in key order, to items. Calls <see cref="Flow.Begin"/> before it emits a key's items.
/// </summary>
internal abstract class PairReceiver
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

    /// <summary>Creates the converter from folded pairs to items for the receiver.</summary>
    public abstract PairReceiver Drain(Flow flow, Receiver<T> next);

    /// <summary>Connected by the flow, which has the pairs.</summary>
    public sealed override void Connect(Flow flow, Receiver<T> next) =>
        throw new InvalidOperationException("A flow connects a gathering node by its pairs.");

    /// <summary>Merges the pairs whose <see cref="TimeKeys.Halves{T}"/> differ only in the kinds of their times.</summary>
    protected PairReceiver Merged(PairReceiver keys) => Parts.IgnoresKinds ? new TimeKeys.Merging(this, keys) : keys;

    /// <summary>The codec whose bytes decide the order and the equality of this node's keys.</summary>
    protected Codec<TKey> Compared<TKey>(Flow flow) =>
        (Parts.IgnoresKinds ? flow.KeysWithoutKinds : flow.Keys).Get<TKey>(Parts.LayoutOf(StoredType.Key));
}

/// <summary>Converts input items to pairs.</summary>
internal abstract class PairEmitter<T>(MapOutput output) : Receiver<T>
{
    protected RowWriter Key { get; } = new();

    protected MapOutput Output => output;

    public override void Complete()
    {
    }

    protected void Emit(long value = 1) => output.Emit(Key.Written, value);
}
