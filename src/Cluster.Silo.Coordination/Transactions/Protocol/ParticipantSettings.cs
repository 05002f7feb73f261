namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A participant's timeouts and limits. Correctness does not depend on them.</summary>
internal sealed record ParticipantSettings
{
    /// <summary>How long an unprepared session may be idle before it is aborted.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The idle timeout for a batch's session, which holds many locks and never waits for user input.</summary>
    public TimeSpan BriefTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a prepared transaction waits for its coordinator before the participant resolves it. Also the retry interval.
    /// </summary>
    public TimeSpan InDoubtTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a change may stay in memory if no reply waits for it. The next vote usually writes it sooner. If a crash loses the change,
    /// recovery reaches the same decision.
    /// </summary>
    public TimeSpan LazyWrite { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a change may stay in memory if another party waits for it, but not urgently.</summary>
    public TimeSpan AwaitedWrite { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Above this many retained commits, a participant asks the other writers to flush their applied commits soon.</summary>
    public int UrgentFlushThreshold { get; init; } = 16;

    /// <summary>
    /// How long to wait for the other writers to confirm a commit that the coordinator has acknowledged, before sending inquiries.
    /// </summary>
    public TimeSpan ConfirmAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a commit is retained without the coordinator's acknowledgment. Must exceed every transaction timeout.</summary>
    public TimeSpan RememberFor { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long a session waits for an item before deadlock detection runs. A deadlock is possible if others wait for a lock that the
    /// transaction or its owner holds.
    /// </summary>
    public TimeSpan SuspectAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a session that asks for grace may hold its locks before an older transaction wounds it.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The interval at which deadlock detection is triggered again while the wait continues.</summary>
    public TimeSpan SuspectInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a transaction waits for a lent item before the sequencer is asked again.</summary>
    public TimeSpan RecallInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The timeout after which a sync of the record is retried.</summary>
    public TimeSpan SyncTimeout { get; init; } = TimeSpan.FromSeconds(1);
}
