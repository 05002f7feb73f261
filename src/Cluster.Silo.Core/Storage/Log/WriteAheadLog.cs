using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Storage.Log;

/// <summary>
/// A silo's write-ahead log with group commit: all records that arrive while one batch is being synced form the next batch and
/// share its sync.
/// </summary>
/// <remarks>
/// <para>When an append completes, its record and all earlier ones survive a crash of the process or the machine. Recovery replays records
/// in append order, and may include a prefix of the unacknowledged ones.</para>
/// <para>A failed sync is never retried. The log fails all pending appends with <see cref="LogFailedException"/> and rejects new ones until
/// it is reopened. A full disk is the only failure that the log survives (<see cref="LogFullException"/>).</para>
/// <para>All members may be called from any thread.</para>
/// </remarks>
internal sealed partial class WriteAheadLog : IAsyncDisposable
{
    private readonly object _gate = new();
    private readonly ILogDirectory _directory;
    private readonly WriteAheadLogOptions _options;
    private readonly ILogger _logger;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<LogBatch> _closed = new();
    private readonly Queue<WaitingAppend> _waiting = new();
    private readonly Thread? _flusher;

    private LogBatch _filling = new();
    private LogBatch? _spare = new();
    private int _pendingBytes;
    private bool _stopping;
    private Task _newest = Task.CompletedTask;
    private LogFailedException? _failure;

    private WriteAheadLog(ILogDirectory directory, WriteAheadLogOptions options, ILogger logger, RecoveredLog recovered, bool flushes)
    {
        _directory = directory;
        _options = options;
        _logger = logger;
        Recovered = recovered;
        _segment = recovered.Segment;
        _segmentLength = _prepared = recovered.SegmentLength;
        _segments = [.. recovered.Segments];
        _last = recovered.LastSequence;
        _snapshotThrough = recovered.SnapshotThrough;
        if (flushes)
        {
            _flusher = new Thread(FlushUntilStopped) { IsBackground = true, Name = $"log {directory.Path}" };
            _flusher.Start();
        }
    }

    /// <summary>The result of recovery when the log was opened.</summary>
    public RecoveredLog Recovered { get; }

    /// <summary>Every record up to this sequence is durable.</summary>
    public long DurableSequence => Interlocked.Read(ref _last);

    /// <summary>Called on the log's thread after each batch becomes durable. Must not block.</summary>
    public Action? Advanced { get; set; }

    /// <summary>The failure that closed the log to appends, or null.</summary>
    public LogFailedException? Failure
    {
        get
        {
            lock (_gate)
                return _failure;
        }
    }

    /// <summary>Passes the recovered records to <paramref name="replay"/> in order, and opens the log for appending.</summary>
    /// <param name="directory">The log's folder. The log takes ownership of it, even if opening fails.</param>
    /// <param name="options">The log's settings.</param>
    /// <param name="replay">Called for each record of the newest snapshot, then for each record after it.</param>
    /// <param name="logger">Logs truncated tails, failures and snapshots.</param>
    /// <exception cref="LogCorruptException">Synced data is damaged or missing; the message names file and offset.</exception>
    public static WriteAheadLog Open(ILogDirectory directory, WriteAheadLogOptions options, LogReplay replay, ILogger logger) =>
        Open(directory, options, replay, logger, flushes: true);

    /// <summary>
    /// Without a flusher of its own, the log writes only when a test calls <see cref="FlushPending"/>. An owner that buffers the records
    /// finishes in <paramref name="replayed"/>, so that a record that it cannot read stops the recovery before the tail is changed.
    /// </summary>
    internal static WriteAheadLog Open(
        ILogDirectory directory, WriteAheadLogOptions options, LogReplay replay, ILogger logger, bool flushes, Action? replayed = null)
    {
        Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);
        try
        {
            var recovered = new LogRecovery(directory, replay, options.NotesStart, replayed).Run();
            if (recovered.CutBytes > 0)
                LogTailCut(logger, directory.Path, recovered.CutBytes, recovered.LastSequence);
            LogOpened(logger, directory.Path, recovered.LastSequence, recovered.SnapshotThrough, recovered.Created);
            return new WriteAheadLog(directory, options, logger, recovered, flushes);
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Deletes the start markers once the owner has acted on <see cref="RecoveredLog.Start"/>.</summary>
    public void ForgetStart() => LogStart.Forget(_directory);

    /// <summary>Writes and syncs all appended records, waits for any running snapshot to complete or fail, and closes the files.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _stopping = true;
            Monitor.PulseAll(_gate);
        }

        if (_flusher is null)
            FlushUntilStopped();
        await _stopped.Task;
        await _snapshot.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _directory.Dispose();
    }
}
