namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    private const int SnapshotBatchBytes = 1 << 20;
    private readonly List<long> _segments;
    private long _snapshotThrough;
    private int _snapshotting;
    private Task _snapshot = Task.CompletedTask;

    /// <summary>The number of segments after the newest snapshot. The owner uses it to decide when to save another.</summary>
    public int SegmentCount
    {
        get
        {
            lock (_gate)
                return _segments.Count;
        }
    }

    /// <summary>Replaces all records so far with a snapshot of the same state, and deletes the segments that it covers.</summary>
    /// <param name="capture">
    /// Called once, before this method returns. The result must include the effect of every record appended before this call. It is
    /// enumerated later on another thread, concurrently with appends. It may include the effects of later records if replaying them over it
    /// changes nothing.
    /// </param>
    /// <param name="cancellationToken">Leaves the log as it was.</param>
    /// <returns>Completes when the snapshot is durable. Until then, and if it fails, the log recovers from what it had before.</returns>
    /// <exception cref="InvalidOperationException">Another snapshot is being saved.</exception>
    /// <exception cref="LogFullException">There is no room for the snapshot; the log is as before.</exception>
    /// <exception cref="IOException">
    /// The snapshot could not be written; the log is as before, unless it is a <see cref="LogFailedException"/>.
    /// </exception>
    /// <exception cref="LogFailedException">The log failed.</exception>
    public Task SaveSnapshotAsync(Func<IEnumerable<LogRecord>> capture, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _snapshotting, 1) == 1)
            throw new InvalidOperationException("A snapshot is being saved already; wait for it.");

        try
        {
            var boundary = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_gate)
            {
                ThrowIfClosed();
                // Later records go after the boundary, in a new segment.
                _filling.Boundary = boundary;
                _closed.Enqueue(_filling);
                _filling = NextBatch();
                Monitor.Pulse(_gate);
            }

            return _snapshot = SaveSnapshotAsync(boundary.Task, capture(), cancellationToken);
        }
        catch
        {
            Volatile.Write(ref _snapshotting, 0);
            throw;
        }
    }

    private async Task SaveSnapshotAsync(Task<long> boundary, IEnumerable<LogRecord> records, CancellationToken cancellationToken)
    {
        try
        {
            var through = await boundary.WaitAsync(cancellationToken);
            if (through == _snapshotThrough)
                return;
            await Task.Run(() => WriteSnapshot(through, records, cancellationToken), cancellationToken);

            // The snapshot may include effects of records after the boundary. Those records must be durable before it is installed, or a
            // crash could keep a later record and lose an earlier one.
            Task written;
            lock (_gate)
            {
                ThrowIfClosed();
                written = _newest;
            }

            // A record rejected because of a full disk was never appended, so only a failure of the log matters here.
            await written.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            lock (_gate)
                ThrowIfClosed();
            await Task.Run(() => InstallSnapshot(through), CancellationToken.None);
        }
        finally
        {
            Volatile.Write(ref _snapshotting, 0);
        }
    }

    private void WriteSnapshot(long through, IEnumerable<LogRecord> records, CancellationToken cancellationToken)
    {
        var name = LogFileNames.Snapshot(through) + LogFileNames.Temporary;
        if (_directory.List().Contains(name))
            _directory.Delete(name);

        try
        {
            using var file = _directory.Create(name);
            var header = new byte[LogHeader.Bytes];
            new LogHeader(LogHeader.FileKind.Snapshot, Recovered.Identity, through).Write(header);
            file.Write(0, header);
            var (offset, next, batch) = ((long)header.Length, 1L, new LogBatch());
            foreach (var record in records)
            {
                cancellationToken.ThrowIfCancellationRequested();
                batch.Add(record.Stream, record.Payload.Span);
                if (batch.BodyBytes >= SnapshotBatchBytes)
                    WriteBatch();
            }

            if (batch.Count > 0)
                WriteBatch();
            WriteBatch();
            file.Sync();

            void WriteBatch()
            {
                var bytes = batch.Seal(Recovered.Identity, next);
                file.Write(offset, bytes);
                offset += bytes.Length;
                next += batch.Count;
                batch.Reset();
            }
        }
        catch (IOException exception) when (LogFullException.Describes(exception))
        {
            _directory.Delete(name);
            throw new LogFullException(_directory.Path, exception);
        }
    }

    private void InstallSnapshot(long through)
    {
        try
        {
            var name = LogFileNames.Snapshot(through);
            _directory.Rename(name + LogFileNames.Temporary, name);
            // Make the rename durable before deleting the old files, or a crash could lose both.
            _directory.Sync();
            DeleteCovered(through);
        }
        catch (Exception exception)
        {
            throw Poison(exception);
        }
    }

    private void DeleteCovered(long through)
    {
        List<long> covered;
        lock (_gate)
        {
            covered = [.. _segments.Where(first => first <= through)];
            _segments.RemoveAll(first => first <= through);
        }

        foreach (var first in covered)
            _directory.Delete(LogFileNames.Segment(first));
        if (_snapshotThrough > 0)
            _directory.Delete(LogFileNames.Snapshot(_snapshotThrough));
        _snapshotThrough = through;
        LogSnapshotSaved(_logger, _directory.Path, through, covered.Count);
    }
}
