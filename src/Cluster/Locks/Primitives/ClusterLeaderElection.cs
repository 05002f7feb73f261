using System.Runtime.CompilerServices;
using Cluster.Locks.Protocol;
using Cluster.Locks.Session;

namespace Cluster.Locks;

/// <summary>
/// Elects one leader among the candidates, first come, first served. It corresponds to etcd's <c>Election</c> (campaign, resign, observe)
/// and Curator's <c>LeaderLatch</c> and <c>LeaderSelector</c>. An election is the exclusive lock <c>election:NAME</c> and has all the
/// guarantees of a lock.
/// </summary>
/// <example><code>
/// await using var leadership = await cluster.Locks.LeaderElection("scheduler").CampaignAsync(cancellationToken: cancellationToken);
/// while (!leadership.Lost.IsCancellationRequested)
///     await RunOnceAsync(leadership.Term, leadership.Lost);
/// </code></example>
public sealed class ClusterLeaderElection
{
    private const int MaxNameLength = 400;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly LockSession _session;
    private readonly LockTerms _terms;

    internal ClusterLeaderElection(LockSession session, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxNameLength)
        {
            throw new ArgumentException(
                $"The name of an election may have at most {MaxNameLength} characters; this one has {name.Length}.", nameof(name));
        }
        _session = session;
        _terms = new LockTerms($"election:{name}", LockMode.Exclusive);
        Name = name;
    }

    /// <summary>Gets the name of the election.</summary>
    public string Name { get; }

    /// <summary>Enters the election and waits until this candidate is the leader.</summary>
    /// <param name="candidate">The name that others see, at most 200 characters. Defaults to the machine name and process ID.</param>
    /// <param name="cancellationToken">Withdraws the candidacy.</param>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task<Leadership> CampaignAsync(string? candidate = null, CancellationToken cancellationToken = default) =>
        (await TryCampaignAsync(Timeout.InfiniteTimeSpan, candidate, cancellationToken).ConfigureAwait(false))!;

    /// <summary>
    /// Campaigns like <see cref="CampaignAsync"/>, but withdraws the candidacy and returns null if this candidate is not elected within
    /// <paramref name="timeout"/>.
    /// </summary>
    public async Task<Leadership?> TryCampaignAsync(
        TimeSpan timeout, string? candidate = null, CancellationToken cancellationToken = default)
    {
        var name = candidate ?? LockSession.Label;
        var held = await _session.ClaimAsync(_terms, name, timeout, cancellationToken).ConfigureAwait(false);
        return held is null ? null : new Leadership(Name, name, held);
    }

    /// <summary>Gets the current leader, or null if there is none. The leader may have changed by the time the call returns.</summary>
    public async Task<Leader?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        using var deadline = new WaitDeadline(_session.Time, Timeout.InfiniteTimeSpan, cancellationToken);
        while (true)
        {
            var change = _session.HolderChanges(_terms.Key);
            if (await AskAsync(deadline).ConfigureAwait(false) is { IsKnown: true } news)
                return news.ToLeader();
            await AnyAsync(change, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns the current leader immediately, then each change of leader until canceled. An item is null while there is no leader.
    /// </summary>
    /// <remarks>
    /// Terms arrive in increasing order. A slow or disconnected reader may miss intermediate leaders, but never the latest. A change
    /// arrives within milliseconds, or within two seconds if a silo crashed or a message was lost.
    /// </remarks>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async IAsyncEnumerable<Leader?> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var deadline = new WaitDeadline(_session.Time, Timeout.InfiniteTimeSpan, cancellationToken);
        var known = default(long?);
        var newest = 0L;
        while (true)
        {
            var change = _session.HolderChanges(_terms.Key);
            var news = await AskAsync(deadline).ConfigureAwait(false);

            // A replaced shard activation that is still running may report an older leader.
            var isCurrent = news.Token == 0 || news.Token > newest;
            if (news.IsKnown && news.Token != known && isCurrent)
            {
                known = news.Token;
                newest = Math.Max(newest, news.Token);
                yield return news.ToLeader();
            }

            await AnyAsync(change, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<HolderNews> AskAsync(WaitDeadline deadline) =>
        (await deadline.AskAsync(() => _session.WatchHolderAsync(_terms.Key)).ConfigureAwait(false))!;

    /// <summary>Waits for a change notification, or until the watch needs renewing.</summary>
    private async Task AnyAsync(Task change, CancellationToken cancellationToken)
    {
        await change.WaitAsync(RetryDelay, _session.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
