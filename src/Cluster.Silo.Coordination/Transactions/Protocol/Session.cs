using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A transaction's state at a participant before it prepares. Held in memory only.</summary>
internal sealed class Session(TransactionId transaction, SessionId id, object coordinator, TransactionOrigin? origin)
{
    public TransactionId Transaction => transaction;

    public SessionId Id => id;

    /// <summary>The sender to notify when the session ends.</summary>
    public object Coordinator => coordinator;

    public LockOwner Owner { get; } =
        new(transaction) { IsProtected = origin?.LockTimeout is not null, HasGrace = origin?.HasGrace == true };

    public ArrayMap<string, byte[]?> Writes { get; set; }

    /// <summary>Operation results by number, for duplicate requests. An entry is null while the operation waits for its lock.</summary>
    public Dictionary<int, OperationReply?> Results { get; } = [];

    public List<(OperationRequest Request, object From, TimeSpan Since)> Waiting { get; } = [];

    /// <summary>Where the transaction's code runs, or null if unknown.</summary>
    public TransactionOrigin? Origin => origin;

    /// <summary>When the session got its first lock, or null while it has none.</summary>
    public TimeSpan? LockedAt { get; set; }

    /// <summary>Items whose locks were not granted immediately. For diagnostics only.</summary>
    public HashSet<string> WaitedFor { get; } = [];

    /// <summary>The dependencies: undecided sessions whose prepared writes this session has read or will overwrite.</summary>
    public HashSet<SessionId> Dependencies { get; } = [];

    /// <summary>The prepare or validate request that is deferred until all dependencies are decided.</summary>
    public (object From, ParticipantRequest Request)? Deferred { get; set; }

    public TimeSpan LastActiveAt { get; set; }

    /// <summary>See <see cref="OperationRequest.IsBrief"/>.</summary>
    public bool IsBrief { get; set; }
}
