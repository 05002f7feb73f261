namespace Cluster.Transactions;

/// <summary>Options for running a transaction.</summary>
public sealed record TransactionOptions
{
    /// <summary>Gets the time limit for all attempts together. The range is 1 ms to 1 hour; the default is 10 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets the number of lock-free attempts that <see cref="ClusterTransactions.ReadAsync"/> makes before it takes shared locks, which
    /// block writers. The default is 3. With <see cref="int.MaxValue"/> it never blocks a writer, but under steady writes it may not
    /// succeed before <see cref="Timeout"/>.
    /// </summary>
    public int LockAfterAttempts { get; init; } = 3;

    internal static TransactionOptions Default { get; } = new();

    internal TransactionOptions Checked()
    {
        if (Timeout < TimeSpan.FromMilliseconds(1) || Timeout > TimeSpan.FromHours(1))
            throw new ArgumentException($"The timeout of a transaction must be between 1 ms and 1 hour; this one is {Timeout}.");
        if (LockAfterAttempts < 0)
            throw new ArgumentException($"LockAfterAttempts must be a number of attempts, 0 or more; this one is {LockAfterAttempts}.");
        return this;
    }
}
