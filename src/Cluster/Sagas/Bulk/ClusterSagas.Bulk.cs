using System.Collections.Concurrent;

namespace Cluster.Sagas;

/// <summary>The outcome of an intervention in all unfinished sagas that match a filter.</summary>
public sealed class SagaBulkResult
{
    internal SagaBulkResult()
    {
    }

    /// <summary>Gets the IDs of the sagas that recorded the intervention.</summary>
    public IReadOnlyList<string> Changed { get; internal init; } = [];

    /// <summary>Gets the sagas that refused it, by ID, with the reason. For example, a saga may have ended meanwhile.</summary>
    public IReadOnlyDictionary<string, string> Refused { get; internal init; } = new Dictionary<string, string>();

    /// <summary>Gets the sagas that did not answer, by ID, with the error. They may have recorded the intervention.</summary>
    public IReadOnlyDictionary<string, string> Unknown { get; internal init; } = new Dictionary<string, string>();
}

public sealed partial class ClusterSagas
{
    private const int MaxBulk = 10_000;
    private const int BulkParallelism = 32;

    /// <summary>Returns a handle that retries, cancels or terminates only the sagas that you saw, in the states that you saw.</summary>
    /// <param name="eTags">Their <see cref="SagaStatus.ETag"/> values, separated by commas, or null for any saga.</param>
    public ClusterSagas IfMatch(string? eTags) => new(this, eTags);

    /// <summary>Cancels each unfinished saga that matches a filter. See <see cref="SagaHandle.CancelAsync"/>.</summary>
    /// <param name="filter">At least one condition. It may match at most 10,000 unfinished sagas.</param>
    /// <param name="reason">The reason, for each saga's audit trail.</param>
    /// <param name="by">The operator's name. The default is the name of this process's user.</param>
    /// <param name="cancellationToken">Stops before the remaining sagas.</param>
    /// <exception cref="ArgumentException">The filter is empty or matches too many sagas. Nothing was changed.</exception>
    public Task<SagaBulkResult> CancelAsync(
        SagaFilter filter, string reason, string? by = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSagas));
        return InterveneAsync(filter, (saga, token) => saga.CancelAsync(reason, by, token), cancellationToken);
    }

    /// <summary>Retries the waiting steps of each saga that matches a filter. See <see cref="SagaHandle.RetryAsync"/>.</summary>
    /// <inheritdoc cref="CancelAsync"/>
    public Task<SagaBulkResult> RetryAsync(
        SagaFilter filter, string reason, string? by = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSagas));
        return InterveneAsync(filter, (saga, token) => saga.RetryAsync(reason, null, by, token), cancellationToken);
    }

    /// <summary>Terminates each unfinished saga that matches a filter. See <see cref="SagaHandle.TerminateAsync"/>.</summary>
    /// <inheritdoc cref="CancelAsync"/>
    public Task<SagaBulkResult> TerminateAsync(
        SagaFilter filter, string reason, string? by = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSagas));
        return InterveneAsync(filter, (saga, token) => saga.TerminateAsync(reason, by, token), cancellationToken);
    }

    private async Task<SagaBulkResult> InterveneAsync(
        SagaFilter filter, Func<SagaHandle, CancellationToken, Task> intervene, CancellationToken cancellationToken)
    {
        var ids = await FindUnfinishedAsync(filter, cancellationToken).ConfigureAwait(false);
        return await InterveneAsync(ids, filter, intervene, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Acts on those of the given sagas that still match the filter.</summary>
    internal async Task<SagaBulkResult> InterveneAsync(
        List<string> ids, SagaFilter filter, Func<SagaHandle, CancellationToken, Task> intervene, CancellationToken cancellationToken)
    {
        var (refused, unknown) = (new ConcurrentDictionary<string, string>(), new ConcurrentDictionary<string, string>());
        var options = new ParallelOptions { MaxDegreeOfParallelism = BulkParallelism, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(ids, options, async (id, token) =>
        {
            try
            {
                // A saga can change while earlier ones are handled.
                if (filter.Matches(await Get(id).GetStatusAsync(token).ConfigureAwait(false)))
                    await intervene(Get(id), token).ConfigureAwait(false);
                else
                    refused[id] = "The saga no longer matches the filter.";
            }
            catch (Exception e) when (e is ClusterException and not AccessDeniedException or TimeoutException or OrleansException)
            {
                (e is SagaInterventionException or SagaNotFoundException or StateChangedException ? refused : unknown)[id] = e.Message;
            }
        }).ConfigureAwait(false);
        return new() { Changed = [.. ids.Except(refused.Keys).Except(unknown.Keys)], Refused = refused, Unknown = unknown };
    }

    private static void CheckSelects(SagaFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);

        // An unset variable in a script must not select every saga.
        if (filter == new SagaFilter() || filter.Text is "")
            throw new ArgumentException("The filter or its search text is empty. Select sagas by ID, kind, state or start time.");
    }

    internal async Task<List<string>> FindUnfinishedAsync(SagaFilter filter, CancellationToken cancellationToken)
    {
        CheckSelects(filter);

        // A shard knows states only from reports, which a restart loses. So each unfinished saga is asked for its own.
        var stored = filter with { State = null, NeedsAttention = false };
        var shards = await AskShardsAsync(shard => shard.FindAsync(stored, int.MaxValue, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        var unfinished = shards.SelectMany(shard => shard.Entries)
            .Where(entry => entry.State is SagaState.Running or SagaState.Compensating);
        var ids = new List<string>();
        foreach (var some in unfinished.Select(entry => entry.Id).Order(StringComparer.Ordinal).Chunk(BulkParallelism))
        {
            ids.AddRange(filter == stored ? some : (await Task.WhenAll(some.Select(MatchAsync)).ConfigureAwait(false)).OfType<string>());
            if (ids.Count > MaxBulk)
                break;
        }

        return ids.Count <= MaxBulk ? ids : throw new ArgumentException(
            $"The filter matches more than {MaxBulk:N0} unfinished sagas. Nothing was changed. Narrow it, for example by start time.");

        async Task<string?> MatchAsync(string id)
        {
            try
            {
                return filter.Matches(await Get(id).GetStatusAsync(cancellationToken).ConfigureAwait(false)) ? id : null;
            }
            catch (SagaNotFoundException)
            {
                // It has expired or was purged since.
                return null;
            }
        }
    }
}
