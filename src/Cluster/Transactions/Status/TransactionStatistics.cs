using Cluster.Registers;

namespace Cluster.Transactions;

/// <summary>Transaction statistics. The silos count events since they started, including those that clients report to them.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.TransactionStatistics")]
public sealed record TransactionStatistics
{
    /// <summary>Gets an instance in which all counts are zero.</summary>
    public static TransactionStatistics None { get; } = new();

    /// <summary>Gets the number of committed transactions.</summary>
    [Id(0)]
    public long Committed { get; init; }

    /// <summary>Gets the number of aborted attempts, by cause. Most aborted attempts are retried.</summary>
    [Id(1)]
    public IReadOnlyDictionary<TransactionAbortCause, long> Aborted { get; init; } = new Dictionary<TransactionAbortCause, long>();

    /// <summary>Gets the number of transactions that were reported to their caller as in doubt.</summary>
    [Id(2)]
    public long Unknown { get; init; }

    /// <summary>Gets the durations of committed transactions, measured from the start of the first attempt.</summary>
    [Id(3)]
    public DurationHistogram Latency { get; init; } = DurationHistogram.Empty;

    /// <summary>Gets the current number of transactions that have not been asked to prepare, counted once for each participant.</summary>
    [Id(4)]
    public int Active { get; init; }

    /// <summary>Gets the current number of participants at which a transaction is waiting for a lock.</summary>
    [Id(5)]
    public int Waiting { get; init; }

    /// <summary>Gets the current number of yes votes whose participants have not yet received the decision.</summary>
    [Id(6)]
    public int Prepared { get; init; }

    /// <summary>
    /// Gets the current number of yes votes whose participants have waited for <c>InDoubtPatience</c> and are asking the others for the
    /// decision. This is zero except briefly after a crash.
    /// </summary>
    [Id(7)]
    public int InDoubt { get; init; }

    /// <summary>Gets the total number of aborted attempts.</summary>
    public long AllAborted => Aborted.Values.Sum();

    /// <summary>Adds the statistics of two instances.</summary>
    public static TransactionStatistics operator +(TransactionStatistics left, TransactionStatistics right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        return new TransactionStatistics
        {
            Committed = left.Committed + right.Committed,
            Aborted = left.Aborted.Concat(right.Aborted).GroupBy(cause => cause.Key)
                .ToDictionary(cause => cause.Key, cause => cause.Sum(one => one.Value)),
            Unknown = left.Unknown + right.Unknown,
            Latency = left.Latency + right.Latency,
            Active = left.Active + right.Active,
            Waiting = left.Waiting + right.Waiting,
            Prepared = left.Prepared + right.Prepared,
            InDoubt = left.InDoubt + right.InDoubt,
        };
    }

    /// <inheritdoc cref="op_Addition"/>
    public static TransactionStatistics Add(TransactionStatistics left, TransactionStatistics right) => left + right;
}
