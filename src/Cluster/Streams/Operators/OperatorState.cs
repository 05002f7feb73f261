using Cluster.Streams.Pipelines;

namespace Cluster.Streams.Protocol;

/// <summary>The state of an <see cref="IOperatorNode"/>. Each run loads it from storage. Not thread-safe.</summary>
internal abstract class OperatorState(long epoch) : KeyedState(epoch)
{
    /// <summary>The reason why the operator is blocked, for the stream's status.</summary>
    public virtual string? Problem => null;

    /// <summary>Whether <see cref="Problem"/> lasts until the operator's input or code changes.</summary>
    public virtual bool HasFault => false;

    /// <summary>The event that caused <see cref="Problem"/>, if it can be skipped.</summary>
    public virtual HeldEvent? Held => null;

    /// <summary>The stamps of the waiting events in the section that was just sealed, or that is loaded next. Null without any.</summary>
    public byte[]? SectionStamps { get; set; }

    /// <summary>How many more events the silo may read now.</summary>
    /// <param name="readInEpoch">How many it has read in this epoch.</param>
    /// <param name="isBehind">Whether the operator has yet to finish the epoch before.</param>
    public virtual long ReadLimit(long readInEpoch, bool isBehind) => long.MaxValue;

    /// <summary>Connects the loaded state to the flow that takes its results.</summary>
    public abstract void Start(StreamFlow flow);

    /// <summary>Takes a block of records, with their <see cref="StampList"/> if the flow has a <see cref="Stamper"/>.</summary>
    public abstract void Add(byte[] block, byte[]? stamps);

    public sealed override void Add(byte[] pairs) => Add(pairs, null);

    /// <summary>Emits the results of asynchronous work. Called at least after each <see cref="StreamRun.Wake"/>.</summary>
    public virtual void Poll()
    {
    }

    /// <summary>Finishes an epoch whose blocks have all arrived. If it returns false, it is called again later.</summary>
    public abstract bool TryClose(EpochClose close);

    public sealed override void Close(long watermark, PairBlockWriter? results, PairBlockWriter? earlier) =>
        throw new NotSupportedException("An operator closes an epoch with TryClose.");

    protected sealed override void Undo(long epoch, Func<int, bool> isOwn) =>
        throw new NotSupportedException("An operator's state is loaded again instead.");
}

/// <summary>The end of an epoch for one operator.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="Watermark">The operator's watermark.</param>
/// <param name="IsWhole">Whether all of its state will be stored.</param>
/// <param name="IsPartial">Whether a database is within its snapshot or a transaction, so that results must wait.</param>
internal readonly record struct EpochClose(long Epoch, long Watermark, bool IsWhole, bool IsPartial);

/// <summary>The context of the current run for the operators on one silo.</summary>
/// <param name="Share">The silo's share.</param>
/// <param name="Rules">The rules.</param>
/// <param name="Connections">The silo, or a simulation.</param>
/// <param name="Clock">The clock of timers and expiry, in ticks.</param>
/// <param name="Wake">Lets the tasks continue after asynchronous work. Any thread may call it.</param>
/// <param name="Stopping">Canceled when the run ends.</param>
internal sealed record StreamRun(
    StreamShare Share, StreamRules Rules, IConnections Connections, Func<long> Clock, Action Wake, CancellationToken Stopping)
{
    public IServiceProvider? Services => Connections.Services;

    /// <summary>The state of a SQL stream, which also routes the blocks that the silo reads. Null for other streams.</summary>
    public ISqlState? Sql { get; set; }

    public bool IsSimulated => Connections is Testing.SimulatedEvents;
}
