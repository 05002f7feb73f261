using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>A sequencer's batching limits and timeouts.</summary>
internal sealed record BatchSequencerSettings
{
    /// <summary>The maximum number of transactions in a batch.</summary>
    public int MaxBatch { get; init; } = 1000;

    /// <summary>
    /// The longest that a batch waits for the previous batch's callers to submit again. It starts as soon as that many requests have
    /// arrived. Two alternating batches would cost nearly twice as much as a combined one.
    /// </summary>
    public TimeSpan GatherFor { get; init; } = TimeSpan.FromMilliseconds(3);

    /// <summary>The delay before a failed batch is retried. It is multiplied by the attempt number, up to ten.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>How long a batch waits for a participant before the transactions that need that participant are split off.</summary>
    public TimeSpan SplitAfter { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>How long an inactive caller's results are retained. Must exceed every transaction timeout.</summary>
    public TimeSpan RememberFor { get; init; } = TimeSpan.FromHours(2);

    /// <summary>
    /// The limit on one caller's stored results, which the last result may exceed. Further requests wait until the caller acknowledges some
    /// results.
    /// </summary>
    public int MaxResultBytes { get; init; } = 256 << 10;

    public BorrowingSettings Borrowing { get; init; } = new();

    public CoordinatorSettings Coordinator { get; init; } = new();
}
