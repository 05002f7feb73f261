using System.Diagnostics;
using Cluster.Messaging;

namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    /// <summary>The maximum delay before a deferred record is written.</summary>
    private static readonly TimeSpan MaxFlushDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether the flushing thread is waiting indefinitely, as it does after an idle second. Only then must a deferred append wake it.
    /// </summary>
    private bool _isAsleep;

    // Only the flushing thread uses these, except that other threads read _last.
    private ILogFile _segment;
    private long _segmentLength;

    // The segment's preallocated length. The file holds zeros from the last batch up to here.
    private long _prepared;
    private byte[]? _zeros;
    private long _last;

    /// <summary>Writes and syncs everything appended so far, on the calling thread. Only for a log opened without a flusher.</summary>
    internal void FlushPending()
    {
        while (TakeBatch(wait: false) is { } batch)
        {
            Flush(batch);
            if (_kept is not null)
                return;
        }
    }

    private void FlushUntilStopped()
    {
        while (TakeBatch(wait: true) is { } batch)
            Flush(batch);

        try
        {
            _segment.Dispose();
            _stopped.SetResult();
        }
        catch (Exception exception)
        {
            _stopped.SetException(exception);
        }
    }

    private LogBatch? TakeBatch(bool wait)
    {
        lock (_gate)
        {
            if (_kept is { } kept)
                return TakeKept(kept, wait);
            var hasWaited = false;
            while (true)
            {
                if (_closed.TryDequeue(out var closed))
                    return closed;
                var mayLinger = wait && !_stopping && !hasWaited;
                if (_filling.Count > 0 && (_filling.IsUrgent || !mayLinger))
                {
                    var batch = _filling;
                    _filling = NextBatch();
                    return batch;
                }

                if (!wait || _stopping)
                    return null;
                _isAsleep = hasWaited;
                hasWaited = !Monitor.Wait(_gate, _isAsleep ? Timeout.InfiniteTimeSpan : MaxFlushDelay);
                _isAsleep = false;
            }
        }
    }

    private LogBatch NextBatch()
    {
        var next = _spare ?? new LogBatch();
        _spare = null;
        return next;
    }

    private void Flush(LogBatch batch)
    {
        var refusal = Attempt(batch, Write);
        if (refusal is LogFullException full && _options.WaitsForRoom)
        {
            if (TryKeep(batch, full))
                return;

            // No later batch may follow one that is missing.
            refusal = Poison(full);
        }

        if (_full is not null)
            EndWaitForRoom(hasRoom: refusal is null);

        // The batch is durable even if creating the segment for the snapshot boundary fails.
        var boundaryRefusal = batch.Boundary is null ? null : refusal ?? Attempt(batch, _ => BeginSegment());
        var (durable, boundary, waiters) = (batch.Durable, batch.Boundary, batch.Waiters);
        lock (_gate)
        {
            _pendingBytes -= batch.BodyBytes;
            batch.Reset();
            _spare ??= batch;
            if (_failure is null)
                AdmitWaiting();
        }

        Complete(durable, refusal);
        if (boundary is not null)
            Complete(boundary, boundaryRefusal);
        if (waiters is not null)
            Pass.Together(waiters, static all => all.ForEach(waiter => waiter.SetResult()), isFree: false);
    }

    private void Complete(TaskCompletionSource<long> completion, Exception? refusal)
    {
        if (refusal is null)
            completion.SetResult(_last);
        else
            completion.SetException(refusal);
    }

    private IOException? Attempt(LogBatch batch, Action<LogBatch> step)
    {
        try
        {
            if (Failure is not null)
                return FailedBefore();
            step(batch);
            return null;
        }
        catch (LogFullException full)
        {
            if (!_options.WaitsForRoom && RepeatedErrors.Of(_logger).IsDue(full))
                LogFull(_logger, _directory.Path, batch.Count, full);
            return full;
        }
        catch (Exception exception)
        {
            return Poison(exception);
        }
    }

    private void Write(LogBatch batch)
    {
        if (batch.Count == 0)
            return;
        if (_segmentLength >= _options.SegmentBytes)
            BeginSegment();

        var bytes = batch.Seal(Recovered.Identity, _last + 1);
        WriteOrCutBack(bytes);
        Prepare(_segmentLength + bytes.Length);
        var started = Stopwatch.GetTimestamp();
        _segment.Sync();
        LogMetrics.Synced(batch.Count, bytes.Length, Stopwatch.GetElapsedTime(started));
        _segmentLength += bytes.Length;
        Interlocked.Add(ref _last, batch.Count);
        Advanced?.Invoke();
    }

    private void WriteOrCutBack(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _segment.Write(_segmentLength, bytes);
        }
        catch (IOException exception) when (LogFullException.Describes(exception))
        {
            // Truncate and sync first: "not appended" is true only if no part of the batch can reappear after a crash.
            _segment.SetLength(_segmentLength);
            _segment.Sync();
            _prepared = _segmentLength;
            throw new LogFullException(_directory.Path, exception);
        }
    }

    /// <summary>Preallocates zeros after a batch that extended the segment. They are synced with the batch.</summary>
    private void Prepare(long end)
    {
        if (end <= _prepared)
            return;
        _prepared = end;
        var zeros = (int)Math.Min(_options.PreparedBytes, _options.SegmentBytes - end);
        if (zeros <= 0)
            return;

        try
        {
            _segment.Write(end, Zeros(zeros));
            _prepared = end + zeros;
        }
        catch (IOException exception) when (LogFullException.Describes(exception))
        {
            // The batch itself fits, and preallocation is optional.
            _segment.SetLength(end);
        }
    }

    private ReadOnlySpan<byte> Zeros(int count)
    {
        _zeros ??= new byte[_options.PreparedBytes];
        return _zeros.AsSpan(0, count);
    }

    private void BeginSegment()
    {
        var first = _last + 1;
        lock (_gate)
        {
            if (_segments[^1] == first)
                return;
        }

        ILogFile next;
        try
        {
            next = LogRecovery.CreateSegment(_directory, Recovered.Identity, first);
        }
        catch (IOException exception) when (LogFullException.Describes(exception))
        {
            if (_directory.List().Contains(LogFileNames.Segment(first)))
                _directory.Delete(LogFileNames.Segment(first));
            throw new LogFullException(_directory.Path, exception);
        }

        // The truncation needs no sync, because zeros that reappear after a crash are harmless.
        _segment.SetLength(_segmentLength);
        _segment.Dispose();
        _segment = next;
        _segmentLength = _prepared = LogHeader.Bytes;
        lock (_gate)
            _segments.Add(first);
    }

    private LogFailedException Poison(Exception exception)
    {
        LogPoisoned(_logger, _directory.Path, exception);
        var failure = new LogFailedException(_directory.Path, exception);
        WaitingAppend[] waiting;
        lock (_gate)
        {
            _failure = failure;
            waiting = [.. _waiting];
            _waiting.Clear();
        }

        foreach (var append in waiting)
            append.Admitted.TrySetException(failure);
        return failure;
    }
}
