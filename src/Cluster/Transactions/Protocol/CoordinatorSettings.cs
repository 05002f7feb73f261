namespace Cluster.Transactions.Protocol;

/// <summary>
/// The coordinator's timeouts. Only the deadline affects the outcome, and only while the transaction cannot have committed.
/// </summary>
internal sealed record CoordinatorSettings
{
    /// <summary>The attempt's time limit, measured from its start.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The retry interval for unanswered requests.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(500);
}
