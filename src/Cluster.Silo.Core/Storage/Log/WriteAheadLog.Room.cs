namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    private static readonly TimeSpan DiskFullRetryInterval = TimeSpan.FromMilliseconds(250);

    // Only the flushing thread uses these, except that other threads read _full.
    private LogBatch? _kept;
    private volatile LogFullException? _full;
    private bool _isFullLogged;

    /// <summary>Set while a batch waits for room, see <see cref="WriteAheadLogOptions.WaitsForRoom"/>.</summary>
    public LogFullException? Full => _full;

    /// <summary>Retains a batch that hit a full disk, to retry it before any other. Returns false if the log is closing.</summary>
    private bool TryKeep(LogBatch batch, LogFullException full)
    {
        lock (_gate)
        {
            if (_stopping)
                return false;
        }

        (_kept, _full) = (batch, full);
        if (RepeatedErrors.Of(_logger).IsDue(full))
        {
            _isFullLogged = true;
            LogWaitsForRoom(_logger, _directory.Path, full.InnerException!.Message);
        }

        return true;
    }

    /// <summary>Returns the retained batch after the retry delay. The caller holds the lock.</summary>
    private LogBatch TakeKept(LogBatch kept, bool wait)
    {
        if (wait && !_stopping)
            Monitor.Wait(_gate, DiskFullRetryInterval);
        _kept = null;
        return kept;
    }

    private void EndWaitForRoom(bool hasRoom)
    {
        if (_isFullLogged && hasRoom)
            LogHasRoom(_logger, _directory.Path);
        (_full, _isFullLogged) = (null, false);
    }
}
