using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Moves the records of a shard's settled sagas from the replicas' memory to grain storage, and purges them. The register keeps the
/// outcome and the name of the page, so starting a saga never needs the database. Not thread-safe.
/// </summary>
internal sealed class SagaArchive(int shard, SagaServices services)
{
    public const int PageRecords = 64;

    /// <summary>A saga that finds no room, while the database is down, stays in its register until it expires.</summary>
    private const int MaxWaiting = 4096;

    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromMinutes(1);

    private readonly ArchivePages _pages = new(shard, services.Provider, services.Serializer);
    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);

    public int Waiting => _waiting.Count;

    public void Add(string sagaId)
    {
        if (_waiting.Count < MaxWaiting)
            _waiting.Add(sagaId);
    }

    /// <summary>Returns the whole record of a saga, given the one in its register.</summary>
    /// <exception cref="ClusterException">Grain storage fails, or lacks the record.</exception>
    public async Task<SagaRecord> ExpandAsync(string sagaId, SagaRecord stored)
    {
        if (stored.ArchivePage is not { } page)
            return stored;

        var outcome = $"The saga {sagaId} is {stored.State.ToString().ToLowerInvariant()}";
        var whole = await UseStorageAsync(_pages.FindAsync(page, sagaId), $"{outcome}, but its details cannot be read now.");
        return whole?.Incarnation == stored.Incarnation ? whole : throw new ClusterException(
            $"{outcome}, but grain storage lacks its details: a purge was interrupted, or the database has lost rows. "
                + "Remove the rest with 'cluster saga purge' and a filter.");
    }

    /// <summary>Archives the waiting sagas, and deletes the expired pages.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var ids in _waiting.Chunk(PageRecords).ToList())
        {
            var now = services.Time.GetUtcNow();
            var found = (await ReadAsync(ids, cancellationToken))
                .FindAll(saga => saga.Read.Value is { IsSettled: true, ArchivePage: null } && saga.Read.ExpiresAt > now + MinTimeLeft);
            if (found.Count > 0)
            {
                var records = found.ToDictionary(saga => saga.Id, saga => saga.Read.Value!, StringComparer.Ordinal);
                var page = await _pages.AddAsync(records, found.Max(saga => saga.Read.ExpiresAt!.Value));
                await Task.WhenAll(found.Select(saga => RegisterOf(saga.Id)
                    .CompareAndSetAsync(saga.Read.Version, saga.Read.Value!.Archived(page), saga.Read.ExpiresAt - now, cancellationToken)
                    .AsTask()));
            }

            _waiting.ExceptWith(ids);
        }

        await _pages.DeleteExpiredAsync(services.Time.GetUtcNow());
    }

    /// <summary>Deletes the settled sagas that match. The register goes last, so that the next purge finds what a crash has left.</summary>
    /// <param name="ids">The candidates.</param>
    /// <param name="filter">Their conditions.</param>
    /// <param name="unlist">Removes a saga from the index.</param>
    /// <param name="cancellationToken">Cancels the purge.</param>
    public async Task<int> PurgeAsync(string[] ids, SagaFilter filter, Func<string, Task> unlist, CancellationToken cancellationToken)
    {
        var found = (await ReadAsync(ids, cancellationToken)).FindAll(saga => saga.Read.Value is { IsSettled: true } record
            && filter.Matches(saga.Id, record.Kind, record.StartedAt) && filter.Matches(record.State, needsAttention: false));

        // A parent that has not settled may send its child's start again.
        var parents = await ReadAsync(found.Select(saga => saga.Read.Value!.Parent?.Id).OfType<string>(), cancellationToken);
        var running = parents.Where(parent => parent.Read.Value is { IsSettled: false }).Select(parent => parent.Id).ToHashSet();
        found.RemoveAll(saga => saga.Read.Value!.Parent is { } parent && running.Contains(parent.Id));
        await UseStorageAsync(RemoveAsync(), "The purge is incomplete. Repeat it.");
        await Task.WhenAll(found.Select(saga => unlist(saga.Id)));
        var deleted = await Task.WhenAll(
            found.Select(saga => RegisterOf(saga.Id).CompareAndDeleteAsync(saga.Read.Version, cancellationToken).AsTask()));
        return deleted.Count(result => result.Succeeded);

        async Task<bool> RemoveAsync()
        {
            foreach (var page in found.GroupBy(saga => saga.Read.Value!.ArchivePage, saga => saga.Id).Where(page => page.Key is not null))
                await _pages.RemoveAsync(page.Key!, page);

            return true;
        }
    }

    public async Task<List<(string Id, RegisterValue<SagaRecord> Read)>> ReadAsync(IEnumerable<string> ids, CancellationToken token) =>
    [
        .. (await services.Registers.ReadReservedAsync<SagaRecord>([.. ids.Select(id => ReservedNames.Sagas + id)], token))
            .Select(read => (read.Key[ReservedNames.Sagas.Length..], read.Value with { Value = read.Value.Value?.Migrated() })),
    ];

    /// <summary>A storage provider may throw any exception, and the caller may lack its type.</summary>
    private static async Task<T> UseStorageAsync<T>(Task<T> use, string consequence)
    {
        try
        {
            return await use;
        }
        catch (Exception failure)
        {
            throw new ClusterException($"{consequence} Grain storage failed: {failure.Message}");
        }
    }

    private Register<SagaRecord> RegisterOf(string sagaId) => services.Registers.GetReserved<SagaRecord>(ReservedNames.Sagas + sagaId);
}
