using System.Data;
using System.Data.Common;
using System.IO.Pipelines;
using Cluster.Backup;
using Cluster.Formats;
using Cluster.Messaging.Hosting;
using Cluster.Shared;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Orleans.Placement;

namespace Cluster.Silo.Backup;

/// <summary>Holds the state of one backup or upload between client calls, and ends the transfer if the client times out.</summary>
[GrainType("backup"), Immovable, PreferLocalPlacement]
internal sealed class BackupGrain(
    BackupSource source, StoredBackups stored, OmittedFiles omitted, RestoreSeed seed, TableRestore tables, CatalogStorage catalog,
    DeltaTables logs, MessageLimit limit, TimeProvider time)
    : Grain, IBackupGrain, IDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _ending = new();
    private Stream? _download;
    private Task _writing = Task.CompletedTask;
    private FileStream? _upload;
    private TableCopies? _copies;
    private bool _skipsDamaged;
    private bool _hasStaged;
    private long _sent;
    private long _calledAt;

    private Guid Id => this.GetPrimaryKey();

    private int PieceBytes => Math.Min(1 << 20, limit.PieceBytes);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _calledAt = time.GetTimestamp();
        this.RegisterGrainTimer(
            () => time.GetElapsedTime(_calledAt) > IdleTimeout ? EndAsync() : Task.CompletedTask, IdleTimeout, IdleTimeout / 6);
        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _ending.CancelAsync();
        await _writing;
        if (_upload is not null)
            await _upload.DisposeAsync();
        if (_hasStaged)
            await Task.Run(() => seed.DiscardAsync(Id), CancellationToken.None);
    }

    public Task<byte[]> ReadAsync(long offset, BackupParts without) => RunAsync(async () =>
    {
        if (offset != _sent)
            throw Interrupted();
        if (_download is null)
            await omitted.RefuseAsync(without, _ending.Token);
        _download ??= BeginBackup(without);
        var piece = new byte[PieceBytes];
        var length = await _download.ReadAsync(piece);
        _sent += length;
        return piece[..length];
    });

    public Task<int> BeginRestoreAsync(bool replace) => RunAsync(async () =>
    {
        await seed.CheckAsync(replace);
        (_hasStaged, _upload) = (true, seed.Stage(Id).CreateBackup());
        return PieceBytes;
    });

    public Task WriteAsync(long offset, byte[] piece) =>
        RunAsync(async () => await (_upload?.Position == offset ? _upload.WriteAsync(piece) : throw Interrupted()));

    public Task RestoreAsync(bool replace, long tokensAbove, CancellationToken cancellationToken) => RunAsync(async () =>
    {
        await using (var upload = _upload ?? throw Interrupted())
            Disk.Flush(upload);
        _upload = null;
        await seed.RestoreAsync(Id, replace, tokensAbove, _copies, _skipsDamaged, cancellationToken);
    });

    public async Task<BackupSummary> CreateInStoreAsync(string path, BackupParts without, CancellationToken cancellationToken)
    {
        await RunAsync(() => omitted.RefuseAsync(without, cancellationToken));
        var summary = await RunAsync(() => stored.CreateAsync(path, without, rereads: _ => _ => true, cancellationToken));
        return BackupSummary.DescribeDamage(summary.Tables) is { Length: > 0 } damage
            ? throw new ClusterException($"The backup {path} was written, but is incomplete. {damage}")
            : summary;
    }

    public async Task<BackupSummary> VerifyInStoreAsync(string path, CancellationToken cancellationToken)
    {
        var summary = await RunAsync(() => stored.VerifyAsync(path, cancellationToken));
        return summary.Tables.Any(table => table.Problem is not null) ? throw BackupSummary.Damaged(summary.Tables) : summary;
    }

    public Task<StoredBackup[]> InspectAsync(string? path, bool checks, CancellationToken cancellationToken) =>
        RunAsync(() => stored.InspectAsync(path, checks ? CopyCheck.Repair : CopyCheck.Lengths, cancellationToken));

    public Task<bool> RestoreTableAsync(string path, string table, string newName, CancellationToken cancellationToken) =>
        RunAsync(async () =>
        {
            var (saved, copies) = await stored.OpenTablesAsync(path, cancellationToken);
            await tables.RestoreOneAsync(saved, copies, table, newName, Id, cancellationToken);
        });

    public async Task<Guid> RestoreFromStoreAsync(
        string path, bool replace, long tokensAbove, bool skipsDamaged, CancellationToken cancellationToken)
    {
        _skipsDamaged = skipsDamaged;
        await BeginRestoreAsync(replace);
        _copies = await RunAsync(() => stored.DownloadAsync(path, _upload!, cancellationToken));
        await RestoreAsync(replace, tokensAbove, cancellationToken);
        return Id;
    }

    public Task<RecoveryPlan> PlanRecoveryAsync(string? from) => RunAsync(() => seed.PlanRecoveryAsync(from));

    public Task RecoverAsync(RecoveryPlan plan, long tokensAbove, CancellationToken cancellationToken)
    {
        _hasStaged = true;
        return RunAsync(() => seed.RecoverAsync(Id, plan, tokensAbove, cancellationToken));
    }

    public Task<RestoreStatus> GetStatusAsync(Guid restore) => RunAsync(() => seed.GetStatusAsync(restore));

    public Task EndAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public void Dispose() => _ending.Dispose();

    private static ClusterException Interrupted() => new(
        $"The transfer was interrupted: its silo has stopped, or received nothing for {IdleTimeout.TotalSeconds:0} s. Try again.");

    /// <summary>The pipe applies back-pressure from the client, and propagates the writer's failure.</summary>
    private Stream BeginBackup(BackupParts without)
    {
        var pipe = new Pipe(new PipeOptions(
            pauseWriterThreshold: 4 * PieceBytes, resumeWriterThreshold: 2 * PieceBytes, useSynchronizationContext: false));
        _writing = Task.Run(async () =>
        {
            Task written = source.WriteAsync(pipe.Writer.AsStream(), without, new(catalog, logs), isInline: true, _ending.Token);
            await written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await pipe.Writer.CompleteAsync(written.IsCanceled ? Interrupted() : written.Exception?.InnerException);
        });
        return pipe.Reader.AsStream();
    }

    private Task<bool> RunAsync(Func<Task> work) => RunAsync(async () =>
    {
        await work();
        return true;
    });

    /// <summary>Runs a call off the grain scheduler, and wraps failures in an exception that every client can deserialize.</summary>
    private async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await Task.Run(work);
        }
        catch (Exception failure) when (failure is StoreException or TableException)
        {
            throw new ClusterException(failure.Message);
        }
        catch (Exception failure) when (failure is DbException or DataException or IOException or UnauthorizedAccessException
            || BackupHosts.IsLost(failure))
        {
            var what = failure is DbException or DataException ? "Grain storage failed"
                : BackupHosts.IsLost(failure) ? "A silo was lost" : "A disk failed";
            throw new ClusterException($"{what}, and nothing was changed. {failure.Message}");
        }
        finally
        {
            _calledAt = time.GetTimestamp();
        }
    }
}
