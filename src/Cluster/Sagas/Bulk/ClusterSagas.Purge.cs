using Cluster.Registers.Protocol;
using Cluster.Transactions.Registers;

namespace Cluster.Sagas;

public sealed partial class ClusterSagas
{
    private const int PurgeParallelism = 8;

    /// <summary>
    /// Deletes the finished sagas that match a filter, with their state and history, and returns their number. Their IDs can then start new
    /// sagas. A saga stays while it has undelivered messages, or its parent or a transaction could start it again. Safe to repeat.
    /// </summary>
    /// <param name="filter">At least one condition.</param>
    /// <param name="cancellationToken">Stops before the remaining sagas.</param>
    /// <exception cref="ArgumentException">The filter is empty. Nothing was changed.</exception>
    public async Task<int> PurgeAsync(SagaFilter filter, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterSagas));
        CheckSelects(filter);
        if (_seen is not null)
            throw new ArgumentException("A purge checks the tag of only one saga. Give its ID instead of a filter.");

        var (inspector, purged) = (_grains.GetGrain<IRegisterInspector>(0), 0);
        for (var shard = 0; shard < RegisterShards.Durable; shard++)
        {
            for (var after = ""; await ListAsync(shard, after).ConfigureAwait(false) is [.., var last] names; after = last)
            {
                string[] ids = [.. names.Select(name => name[ReservedNames.Sagas.Length..]).Where(filter.MatchesText)];
                purged += await PurgeAsync(ids, filter, cancellationToken).ConfigureAwait(false);
            }
        }

        return purged;

        Task<string[]> ListAsync(int shard, string after)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return inspector.ListReservedAsync(shard, ReservedNames.Sagas, after);
        }
    }

    /// <summary>The sagas must have been seen before this call. A start that is then in no outbox has been delivered.</summary>
    internal async Task<int> PurgeAsync(string[] ids, SagaFilter filter, CancellationToken cancellationToken)
    {
        if (ids.Length == 0)
            return 0;

        // A waiting entry would list a purged saga again.
        await Shards.First().FlushAsync(cancellationToken).ConfigureAwait(false);
        var keys = await TransactionOutbox.ListKeysAsync(_registers, cancellationToken).ConfigureAwait(false);
        var starting = keys.Select(key => key.Split('/') is [StartKey, var id, _] ? id : "");
        var options = new ParallelOptions { MaxDegreeOfParallelism = PurgeParallelism, CancellationToken = cancellationToken };
        var purged = 0;
        await Parallel.ForEachAsync(ids.Except(starting).GroupBy(SagaShards.Of), options, async (shard, token) =>
        {
            var purging = _grains.GetGrain<ISagaShardGrain>(shard.Key).PurgeAsync([.. shard], filter, token);
            Interlocked.Add(ref purged, await purging.ConfigureAwait(false));
        }).ConfigureAwait(false);
        return purged;
    }
}
