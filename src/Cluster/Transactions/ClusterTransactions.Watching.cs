using Cluster.Transactions.Watching;

namespace Cluster.Transactions;

/// <content>Listings, status and statistics for operators and tools.</content>
public sealed partial class ClusterTransactions
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Lists recent transaction attempts, including running ones, newest first.</summary>
    /// <remarks>
    /// Each silo keeps the latest attempts that its participants and coordinators have seen (<c>Cluster:Transactions:Journal</c>, 1,000 by
    /// default) in memory until it exits. Clients report their attempts to the silos twice a second and when they stop. Unreachable silos
    /// are omitted.
    /// </remarks>
    /// <param name="state">The state to match, or null for all states.</param>
    /// <param name="limit">The maximum number of results, at least 1.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<TransactionStatus>> ListAsync(
        TransactionState? state = null, int limit = 100, CancellationToken cancellationToken = default) =>
        (await FindAsync(new TransactionFilter { State = state }, limit, cancellationToken).ConfigureAwait(false)).Transactions;

    /// <summary>
    /// Finds the transaction attempts that match a filter, newest first. Each silo searches its newest 10,000 attempts. See
    /// <see cref="ListAsync"/> for which attempts the silos keep.
    /// </summary>
    /// <param name="filter">The conditions to match.</param>
    /// <param name="limit">The maximum number of results, at least 1. The total still counts all matches.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<TransactionList> FindAsync(TransactionFilter filter, int limit = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        return Inspector.FindAsync(filter, limit).WaitAsync(cancellationToken);
    }

    /// <summary>Gets everything that the silos have recorded about a transaction attempt, or null if they have no record of it.</summary>
    /// <param name="name">The name of the attempt, from <see cref="ClusterTransaction.Name"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<TransactionStatus?> DescribeAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Inspector.DescribeAsync(name).WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Gets transaction statistics from all reachable silos: commits, aborts by cause, latency, and the number of transactions that are
    /// currently active, prepared and in doubt.
    /// </summary>
    public Task<TransactionStatistics> StatisticsAsync(CancellationToken cancellationToken = default) =>
        Inspector.StatisticsAsync().WaitAsync(cancellationToken);

    /// <summary>
    /// Makes a transaction's prepared participants resolve its outcome immediately, instead of after their usual delay, and waits for the
    /// outcome. They reach the same decision that they would have reached on their own. An outcome cannot be forced, because others may
    /// already have acted on the opposite one.
    /// </summary>
    /// <param name="name">The name of the attempt.</param>
    /// <param name="patience">How long to wait. The default is 5 s.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The status of the attempt after the wait, or null if the silos have no record of it.</returns>
    public async Task<TransactionStatus?> FinishAsync(string name, TimeSpan? patience = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var until = _runner.Now + (patience ?? TimeSpan.FromSeconds(5));
        while (true)
        {
            var status = await DescribeAsync(name, cancellationToken).ConfigureAwait(false);
            if (status is not { State: TransactionState.Prepared or TransactionState.Unknown } || _runner.Now >= until)
                return status;
            await Inspector.HastenAsync(name).WaitAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(PollInterval, _runner.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private ITransactionInspector Inspector => _runner.Watch.Grains.GetGrain<ITransactionInspector>(0);
}
