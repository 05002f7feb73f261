namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    private static readonly TimeSpan LooksForRoomEvery = TimeSpan.FromMilliseconds(250);

    // Touched by the flushing thread alone, but for _full, which others read.
    private LogBatch? _kept;
    private volatile LogFullException? _full;
    private bool _isFullLogged;

    /// <summary>Set while a batch waits for room, see <see cref="WriteAheadLogOptions.WaitsForRoom"/>.</summary>
    public LogFullException? Full => _full;

    /// <summary>Keeps a batch that found no room, to write it before any other. False if the log is closing and cannot wait.</summary>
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

    /// <summary>The kept batch, after a pause; the caller holds the gate.</summary>
    private LogBatch TakeKept(LogBatch kept, bool wait)
    {
        if (wait && !_stopping)
            Monitor.Wait(_gate, LooksForRoomEvery);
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
