using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>
/// The folded pairs of one operator, for the keys that a silo owns. It can undo the open epoch and the last sealed one. That is enough,
/// because the driver ends an epoch only after it has committed the one before.
/// </summary>
/// <param name="epoch">The committed epoch that the state begins with.</param>
internal abstract class KeyedState(long epoch)
{
    private long _oldest = epoch;

    /// <summary>The number of entries.</summary>
    public abstract long Count { get; }

    /// <summary>The last sealed epoch.</summary>
    protected long Sealed { get; private set; } = epoch;

    public static KeyedState Of(IGatheringNode node, long epoch) =>
        node is IOperatorNode own ? own.Open(epoch)
        : EventTime.WindowsOf(node) is { IsSession: true } sessions ? new SessionState(node, sessions.Size, epoch)
        : new WindowState(node, epoch);

    public bool CanRollBackTo(long epoch) => epoch == Sealed || epoch == _oldest;

    /// <summary>Folds a block of pairs into their windows.</summary>
    public abstract void Add(byte[] pairs);

    /// <summary>Removes the windows that end at the watermark or before.</summary>
    /// <param name="watermark">The watermark.</param>
    /// <param name="results">
    /// Receives their pairs in the order of time and keys, and those of the running groups that have changed. Null when no operator
    /// follows.
    /// </param>
    /// <param name="earlier">Receives the pairs that those running groups had before the epoch. Null when nothing follows changes.</param>
    public abstract void Close(long watermark, PairBlockWriter? results, PairBlockWriter? earlier);

    /// <summary>Returns the pairs for a view, as of an epoch that the state can roll back to. Null selects the current state.</summary>
    public virtual byte[] Snapshot(long? epoch) => throw new NotSupportedException("No view shows this kind of state.");

    /// <summary>Ends an epoch. Returns its serialized changes, or the whole state.</summary>
    public byte[] Seal(long epoch, bool isWhole)
    {
        (_oldest, Sealed) = (Sealed, epoch);
        return SealChanges(isWhole);
    }

    /// <summary>Loads the selected key groups from the output of <see cref="Seal"/>, except windows that the watermark closed.</summary>
    public abstract void Load(byte[] stored, Func<int, bool> isOwn, long watermark);

    /// <summary>Rolls back to an epoch, and drops the key groups that the silo no longer owns.</summary>
    public void RollBackTo(long epoch, Func<int, bool> isOwn)
    {
        Undo(epoch, isOwn);
        _oldest = Sealed = epoch;
    }

    protected abstract byte[] SealChanges(bool isWhole);

    protected abstract void Undo(long epoch, Func<int, bool> isOwn);
}
