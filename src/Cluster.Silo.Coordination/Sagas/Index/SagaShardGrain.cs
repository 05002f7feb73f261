using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Keeps the index of a shard's sagas in strong registers. One batch of writes is in flight at a time, and entries that arrive meanwhile
/// form the next. After a conflict with another activation, the grain reloads the index and retries the batch.
/// </summary>
[Reentrant]
[GrainType("sagashard")]
internal sealed partial class SagaShardGrain(SagaServices services, IClusterMembershipService membership, ILogger<SagaGrain> logger)
    : Grain, ISagaShardGrain, IDisposable
{
    private const int MaxConcurrentResumes = 32;
    private const int Tries = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _writing = new(1);
    private readonly RegisterVersion[] _versions = new RegisterVersion[SagaIndex.Pages + 1];

    /// <summary>The reported status of unsettled sagas, which overrides the stored entries.</summary>
    private readonly Dictionary<string, (SagaState State, bool NeedsAttention)> _notes = new(StringComparer.Ordinal);
    private readonly SagaSleepers _sleepers = new(services.Time);
    private SagaIndex? _index;
    private Task<SagaIndex>? _reading;
    private List<IndexChange> _waiting = [];
    private Task _checking = Task.CompletedTask;
    private bool _checkAgain;

    private int Shard => (int)this.GetPrimaryKeyLong();

    private long MembershipVersion => membership.CurrentSnapshot.Version.Value;

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        await _stopping.CancelAsync();

    /// <summary>Cancels the token source but does not dispose it, because background work may still use its token.</summary>
    public void Dispose() => _stopping.Cancel();

    public Task RecordAsync(SagaEntry[] entries, CancellationToken cancellationToken)
    {
        Array.ForEach(entries, entry => _sleepers.Wake(entry.Id));
        return RecordAllAsync(entries).WaitAsync(cancellationToken);
    }

    public Task FlushAsync(CancellationToken cancellationToken) => services.Silos.FlushAsync(cancellationToken);

    public async Task<IReadOnlyList<SagaEntry>> ListAsync(int limit, CancellationToken cancellationToken)
    {
        var index = await LoadAsync(cancellationToken);
        return [.. Remembered(index).OrderBy(entry => entry.IsSettled).ThenByDescending(entry => entry.StartedAt).Take(limit)];
    }

    public async Task<SagaShardList> FindAsync(SagaFilter filter, int limit, CancellationToken cancellationToken)
    {
        var index = await LoadAsync(cancellationToken);
        var found = new List<SagaEntry>();
        foreach (var entry in Remembered(index).Where(entry => filter.Matches(entry.Id, entry.Kind, entry.StartedAt)))
        {
            var (state, needsAttention) = !entry.IsSettled && _notes.TryGetValue(entry.Id, out var note) ? note : (entry.State, false);
            if (filter.Matches(state, needsAttention))
                found.Add(entry with { State = state });
        }

        return new SagaShardList([.. ClusterSagas.InOrder(found, filter.Text).Take(limit)], found.Count, index.SettledSince);
    }

    public Task NoteAsync(string sagaId, SagaState state, bool needsAttention)
    {
        // The notification may arrive before the saga's entry, or after the saga has settled.
        if (_index?.HasSettled(sagaId) != true)
            _notes[sagaId] = (state, needsAttention);
        return Task.CompletedTask;
    }

    public Task CheckAsync(CancellationToken cancellationToken)
    {
        _checkAgain = true;
        if (_checking.IsCompleted)
            _checking = ResumeAllAsync();
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<SagaKind>> ListKindsAsync(CancellationToken cancellationToken) =>
        services.Silos.ListKindsAsync(cancellationToken);

    private IEnumerable<SagaEntry> Remembered(SagaIndex index)
    {
        var forgotten = services.Time.GetUtcNow() - services.KeepFor;
        return index.All.Where(entry => !(entry.IsSettled && entry.EndedAt < forgotten));
    }

    /// <summary>Settlements come first, because they make room.</summary>
    private Task RecordAllAsync(IEnumerable<SagaEntry> entries) =>
        Task.WhenAll(entries.OrderByDescending(entry => entry.IsSettled).Select(RecordOneAsync));

    private async Task RecordOneAsync(SagaEntry entry)
    {
        await ChangeAsync(index => index.Record(entry));
        if (!entry.IsSettled)
            return;
        _notes.Remove(entry.Id);
        ArchiveLater(entry.Id);
    }

    private Task ChangeAsync(Func<SagaIndex, IReadOnlyList<int>> apply)
    {
        var change = new IndexChange(apply, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _waiting.Add(change);
        if (_waiting.Count == 1)
            _ = WriteWaitingAsync();
        return change.Done.Task;
    }

    /// <summary>Writes all pending entries as one batch. Does not throw: a failure goes to the waiting callers.</summary>
    private async Task WriteWaitingAsync()
    {
        // The caller adds the rest of its entries first.
        await Task.Yield();
        using var turn = await SemaphoreTurn.TakeAsync(_writing);
        var batch = _waiting;
        _waiting = [];
        try
        {
            await WriteAsync(batch);
            batch.ForEach(item => item.Done.TrySetResult());
        }
        catch (Exception e)
        {
            // The cached pages may differ from the stored ones, so reload them before the next write.
            _index = null;
            batch.ForEach(item => item.Done.TrySetException(e));
        }
    }

    private async Task WriteAsync(List<IndexChange> batch)
    {
        for (var i = 0; i < Tries; i++)
        {
            var index = await LoadAsync(_stopping.Token);
            List<int> changed = [];
            foreach (var (apply, done) in batch.Where(item => !item.Done.Task.IsCompleted))
            {
                try
                {
                    changed.AddRange(apply(index));
                }
                catch (ClusterException full)
                {
                    // Only this start fails. The batch's settlements make room.
                    done.SetException(full);
                }
            }

            // A saga's new page comes before its old one, so that it is always on a page. The others are created without a gap.
            if (await WritePagesAsync(index, changed.Distinct().OrderBy(page => page == SagaIndex.Settled ? -1 : page)))
                return;

            _index = null;
        }

        throw new ClusterException($"The index of sagas, shard {Shard}, is being written by another activation. Try again.");
    }

    private async Task<bool> WritePagesAsync(SagaIndex index, IEnumerable<int> pages)
    {
        foreach (var page in pages)
        {
            var wanted = new SagaPage(Guid.NewGuid(), index.Page(page));
            var result = await Register(page).CompareAndSetAsync(_versions[page], wanted, cancellationToken: _stopping.Token);
            if (!result.Succeeded)
                return false;
            _versions[page] = result.Current.Version;
        }

        return true;
    }

    /// <summary>
    /// All callers share one read. A second read could end during a write and pair old pages with new versions, so that the next write
    /// would drop a saga.
    /// </summary>
    private async Task<SagaIndex> LoadAsync(CancellationToken cancellationToken)
    {
        if (_index is { } known)
            return known;
        if (_reading is not { IsCompleted: false })
            _reading = ReadAsync();
        return await _reading.WaitAsync(cancellationToken);
    }

    private async Task<SagaIndex> ReadAsync()
    {
        // Most shards never need a second page. Reading all of them would take 2,112 operations for each check of the cluster.
        var read = await ReadPagesAsync([0, 1, SagaIndex.Settled]);
        if (read[Name(1)].Exists)
            read = await ReadPagesAsync(Enumerable.Range(0, SagaIndex.Pages + 1));

        var index = new SagaIndex();
        for (var page = 0; page <= SagaIndex.Pages; page++)
        {
            var found = read.GetValueOrDefault(Name(page));
            _versions[page] = found is { Exists: true } ? found.Version : RegisterVersion.None;
            index.Load(page, found?.Value?.Entries ?? []);
        }

        return _index = index;

        Task<IReadOnlyDictionary<string, RegisterValue<SagaPage>>> ReadPagesAsync(IEnumerable<int> pages) =>
            services.Registers.ReadReservedAsync<SagaPage>([.. pages.Select(Name)], _stopping.Token);
    }

    /// <summary>
    /// Calls every saga that has not settled and does not sleep; the call activates one that lost its driver. Does not throw.
    /// </summary>
    private async Task ResumeAllAsync()
    {
        while (_checkAgain && !_stopping.IsCancellationRequested)
        {
            _checkAgain = false;
            try
            {
                // Reload the index, because another activation may have written it.
                if (_writing.CurrentCount > 0)
                    _index = null;
                var index = await LoadAsync(_stopping.Token);
                ArchiveAtCheck(index);
                var unsettled = index.Unsettled.Select(entry => entry.Id);
                var version = MembershipVersion;
                foreach (var some in _sleepers.ToResume(unsettled, version).Chunk(MaxConcurrentResumes))
                {
                    // "|=" would overwrite a check that is requested during the calls.
                    if ((await Task.WhenAll(some.Select(id => ResumeAsync(id, version)))).Contains(false))
                        _checkAgain = true;

                    // After another crash, the sagas that have work must not wait for the rest of the sleepers.
                    if (version != MembershipVersion)
                    {
                        _checkAgain = true;
                        break;
                    }
                }
            }
            catch (Exception e) when (!_stopping.IsCancellationRequested)
            {
                // Retry, because the registers may have lost their quorum temporarily.
                logger.WatchFailed(e, Shard);
                _checkAgain = true;
            }

            if (_checkAgain)
            {
                await Task.Delay(Pause, services.Time, _stopping.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task<bool> ResumeAsync(string sagaId, long version)
    {
        try
        {
            await _sleepers.ResumeAsync(sagaId, version, () => GrainFactory.GetGrain<ISagaGrain>(sagaId).ResumeAsync(_stopping.Token));
            return true;
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            logger.ResumeFailed(e, sagaId);
            return false;
        }
    }

    private Register<SagaPage> Register(int page) => services.Registers.GetReserved<SagaPage>(Name(page));

    private string Name(int page) =>
        page == SagaIndex.Settled ? $"{ReservedNames.SagaIndex}{Shard}/settled" : $"{ReservedNames.SagaIndex}{Shard}/{page}";

    /// <param name="Apply">Changes the index, and returns the changed pages.</param>
    /// <param name="Done">Completes when they are written.</param>
    private sealed record IndexChange(Func<SagaIndex, IReadOnlyList<int>> Apply, TaskCompletionSource Done);
}
