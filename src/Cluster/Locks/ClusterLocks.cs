using Cluster.Locks.Protocol;
using Cluster.Locks.Session;
using Medallion.Threading;

namespace Cluster.Locks;

/// <summary>
/// Provides cluster-wide locks, which silos keep in memory. Fencing tokens always increase, and leases renew automatically. This class also
/// implements the provider interfaces of DistributedLock. See docs/reference/guarantees.md for the behavior under crashes, pauses and
/// partitions.
/// </summary>
public sealed partial class ClusterLocks
    : IFencedLockProvider, IDistributedUpgradeableReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private const int MaxNameLength = 512;
    private readonly LockSession _session;
    private readonly string? _ifMatch;

    internal ClusterLocks(LockSession session) => _session = session;

    private ClusterLocks(LockSession session, string? ifMatch) => (_session, _ifMatch) = (session, ifMatch);

    /// <summary>
    /// Gets an exclusive lock by name. With <paramref name="sticky"/>, this process keeps the lock between uses until another process
    /// requests it.
    /// </summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 512 characters.</exception>
    public ClusterLock Lock(string name, bool sticky = false) => new(_session, name, sticky);

    /// <summary>Gets a reader-writer lock by name.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 512 characters.</exception>
    public ClusterReaderWriterLock ReaderWriterLock(string name) => new(_session, name);

    /// <summary>Gets a semaphore by name. A lock with the same name is unrelated.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 512 characters.</exception>
    public ClusterSemaphore Semaphore(string name, int maxCount) => new(_session, name, maxCount);

    /// <summary>Gets a countdown latch by name.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 512 characters.</exception>
    public ClusterCountDownLatch CountDownLatch(string name) => new(_session, name);

    /// <summary>Gets a barrier by name, for 1 to 1,000 participants.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 400 characters.</exception>
    public ClusterBarrier Barrier(string name, int participants) => new(_session, name, participants);

    /// <summary>Gets a leader election by name.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 400 characters.</exception>
    public ClusterLeaderElection LeaderElection(string name) => new(_session, name);

    /// <inheritdoc cref="ClusterLock.AcquireAsync"/>
    public ValueTask<LockHandle> AcquireAsync(string name, CancellationToken cancellationToken = default) =>
        Lock(name).AcquireAsync(cancellationToken: cancellationToken);

    /// <inheritdoc cref="ClusterLock.TryAcquireAsync"/>
    public ValueTask<LockHandle?> TryAcquireAsync(string name, TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Lock(name).TryAcquireAsync(timeout, cancellationToken);

    /// <summary>
    /// Lists the locks and semaphores in use whose names start with <paramref name="prefix"/>, ordered by name. Each shard is read
    /// separately, so the list is not a snapshot. After a silo's crash, it lacks the locks of a client that has not reached the shard
    /// again within two seconds.
    /// </summary>
    public async Task<IReadOnlyList<LockStatus>> ListAsync(
        string prefix = "", int limit = 1000, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return (await FindAsync(new LockFilter { Prefix = prefix }, limit, cancellationToken).ConfigureAwait(false)).Locks;
    }

    /// <summary>
    /// Finds the locks and semaphores in use that match a filter, ordered by name. The silos apply the filter, so the search covers all
    /// locks, however many there are.
    /// </summary>
    /// <param name="filter">The conditions to match.</param>
    /// <param name="limit">The maximum number of results.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<LockList> FindAsync(LockFilter filter, int limit = 1000, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        var parts = await AskAllAsync(shard => shard.FindAsync(filter, limit), cancellationToken).ConfigureAwait(false);
        return new LockList(
            [.. parts.SelectMany(part => part.Locks).OrderBy(status => status.Name, StringComparer.Ordinal).Take(limit)],
            parts.Sum(part => part.Total));
    }

    /// <summary>
    /// Gets the number of holders and waiters, and counts of granted, expired and broken locks. A shard's counts restart when it moves to
    /// another silo, so treat a decrease as zero when you compute rates.
    /// </summary>
    public async Task<LockStatistics> StatisticsAsync(CancellationToken cancellationToken = default)
    {
        var parts = await AskAllAsync(shard => shard.CountAsync(), cancellationToken).ConfigureAwait(false);
        return parts.Aggregate((a, b) => a + b);
    }

    /// <summary>Gets the status of a lock or semaphore, or null if it has no holders or waiters.</summary>
    public async Task<LockStatus?> DescribeAsync(string name, bool isSemaphore = false, CancellationToken cancellationToken = default)
    {
        var filter = new LockFilter { Prefix = Checked(name), IsSemaphore = isSemaphore };
        var found = await Shard(LockShards.Of(name)).FindAsync(filter, int.MaxValue).WaitAsync(cancellationToken).ConfigureAwait(false);
        return found.Locks.FirstOrDefault(status => status.Name == name);
    }

    /// <summary>
    /// Gets the wait-for graph: one entry for each waiter of a lock or semaphore whose name starts with <paramref name="prefix"/>, ordered
    /// by name and then by queue position. Each shard is read separately, so a cycle in the result may never have existed.
    /// </summary>
    public async Task<IReadOnlyList<LockWait>> WaitsAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var parts = await AskAllAsync(shard => shard.WaitsAsync(ofOwners: false), cancellationToken).ConfigureAwait(false);
        return
        [
            .. parts.SelectMany(part => part.Locks)
                .Where(contended => contended.Key.Name.StartsWith(prefix, StringComparison.Ordinal))
                .OrderBy(contended => contended.Key.Name, StringComparer.Ordinal)
                .SelectMany(LockWait.Of),
        ];
    }

    /// <summary>
    /// Returns a handle that breaks a lock only in the state that you saw, and otherwise throws
    /// <see cref="StateChangedException"/>.
    /// </summary>
    /// <param name="eTag">The <see cref="LockStatus.ETag"/> that you saw, or null for any state.</param>
    public ClusterLocks IfMatch(string? eTag) => new(_session, eTag);

    /// <summary>
    /// Breaks a lock: records the action in the audit trail, then takes the lock from its holders. Returns null if the lock is not held.
    /// </summary>
    /// <remarks>
    /// The former holder is notified with the next message. Its fencing token is older than the next holder's, so a resource that checks
    /// tokens rejects it. A resource that does not check tokens may briefly see two holders.
    /// </remarks>
    /// <param name="name">The name of the lock.</param>
    /// <param name="reason">The reason to record in the audit trail.</param>
    /// <param name="by">The person to record in the audit trail. Defaults to this process's user and machine name.</param>
    /// <param name="isSemaphore">True to break a semaphore, in which case all holders lose their permits.</param>
    /// <param name="cancellationToken">Cancels the wait. The lock may still be broken.</param>
    public Task<LockBreakRecord?> BreakAsync(
        string name, string reason, string? by = null, bool isSemaphore = false, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        return Shard(LockShards.Of(Checked(name)))
            .BreakAsync(new LockKey(name, isSemaphore), by ?? $"{Environment.UserName}@{Environment.MachineName}", reason, _ifMatch)
            .WaitAsync(cancellationToken);
    }

    /// <summary>Gets the audit trail of broken locks, oldest first.</summary>
    public async Task<IReadOnlyList<LockBreakRecord>> BreaksAsync(CancellationToken cancellationToken = default)
    {
        var parts = await AskAllAsync(shard => shard.BreaksAsync(), cancellationToken).ConfigureAwait(false);
        return [.. parts.SelectMany(part => part).OrderBy(record => record.At)];
    }

    IFencedLock IFencedLockProvider.CreateLock(string name) => Lock(name);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => Lock(name);

    IDistributedReaderWriterLock IDistributedReaderWriterLockProvider.CreateReaderWriterLock(string name) => ReaderWriterLock(name);

    IDistributedUpgradeableReaderWriterLock IDistributedUpgradeableReaderWriterLockProvider.CreateUpgradeableReaderWriterLock(
        string name) =>
            ReaderWriterLock(name);

    IDistributedSemaphore IDistributedSemaphoreProvider.CreateSemaphore(string name, int maxCount) => Semaphore(name, maxCount);

    internal static string Checked(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return name.Length <= MaxNameLength
            ? name
            : throw new ArgumentException(
                $"The name of a lock may have at most {MaxNameLength} characters; this one has {name.Length}.", nameof(name));
    }

    internal LockSession Session => _session;

    private Task<T[]> AskAllAsync<T>(Func<ILockShardGrain, Task<T>> ask, CancellationToken cancellationToken) =>
        Task.WhenAll(Enumerable.Range(0, LockShards.Count).Select(Shard).Select(ask)).WaitAsync(cancellationToken);

    private ILockShardGrain Shard(int index) => _session.Grains.GetGrain<ILockShardGrain>(index);
}
