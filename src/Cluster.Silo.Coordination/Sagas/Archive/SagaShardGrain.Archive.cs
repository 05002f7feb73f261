using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Runs the shard's archive: when a page is full, and otherwise at each check.</summary>
internal sealed partial class SagaShardGrain
{
    private readonly SemaphoreSlim _archiveTurn = new(1);
    private Task _archiving = Task.CompletedTask;
    private bool _hasLookedForUnarchived;

    private SagaArchive Archive => field ??= new(Shard, services);

    public async Task<int> PurgeAsync(string[] sagaIds, SagaFilter filter, CancellationToken cancellationToken)
    {
        using var turn = await SemaphoreTurn.TakeAsync(_archiveTurn, cancellationToken);
        return await Archive.PurgeAsync(sagaIds, filter, id => ChangeAsync(index => index.Purge(id)), cancellationToken);
    }

    /// <summary>Takes the archive's turn, so that no purge comes between the read of a record and the write of its entry.</summary>
    public async Task RecoverAsync(string[] sagaIds, CancellationToken cancellationToken)
    {
        var index = await LoadAsync(cancellationToken);
        using var turn = await SemaphoreTurn.TakeAsync(_archiveTurn, cancellationToken);
        var found = (await Archive.ReadAsync(sagaIds.Where(id => !index.IsUnsettled(id)), cancellationToken))
            .Where(saga => saga.Read.Value is { ArchivePage: null }).Select(saga => saga.Read.Value!.EntryOf(saga.Id)).ToList();
        await RecordAllAsync(found);
        if (found.Exists(entry => !entry.IsSettled))
            await CheckAsync(cancellationToken);
    }

    private void ArchiveLater(string sagaId)
    {
        Archive.Add(sagaId);
        if (Archive.Waiting % SagaArchive.PageRecords == 0)
            StartArchiving();
    }

    private void ArchiveAtCheck(SagaIndex index)
    {
        // A shard that has never settled a saga has no pages.
        var settled = index.All.Where(entry => entry.IsSettled).ToList();
        if (settled is [] && index.Page(SagaIndex.Settled) is [])
            return;

        // The previous activation may have ended before it archived these.
        foreach (var entry in _hasLookedForUnarchived ? [] : settled)
            Archive.Add(entry.Id);

        _hasLookedForUnarchived = true;
        StartArchiving();
    }

    private void StartArchiving()
    {
        if (_archiving.IsCompleted)
            _archiving = ArchiveAsync();
    }

    /// <summary>Does not throw.</summary>
    private async Task ArchiveAsync()
    {
        using var turn = await SemaphoreTurn.TakeAsync(_archiveTurn);
        try
        {
            await Archive.RunAsync(_stopping.Token);
        }
        catch (Exception e)
        {
            // The sagas stay whole in their registers, and the next check tries again.
            if (!_stopping.IsCancellationRequested)
                logger.ArchiveFailed(e, Shard);
        }
    }
}
