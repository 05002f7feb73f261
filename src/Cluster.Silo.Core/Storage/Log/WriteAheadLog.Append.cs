namespace Cluster.Silo.Storage.Log;

internal sealed partial class WriteAheadLog
{
    /// <summary>Appends a record and completes when it is durable.</summary>
    /// <param name="stream">Which user of the log the record belongs to.</param>
    /// <param name="payload">The record's bytes, which are copied.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait for buffer space, in which case the record is not appended. An admitted record is written regardless.
    /// </param>
    /// <returns>A sequence not lower than the record's own; everything up to it is durable.</returns>
    /// <remarks>
    /// Calls that do not overlap are recovered in their order. While more than <see cref="WriteAheadLogOptions.MaxPendingBytes"/> wait to
    /// be synced, further appends are queued.
    /// </remarks>
    /// <exception cref="ArgumentException">The record is larger than the log's bound for pending bytes.</exception>
    /// <exception cref="LogFullException">The disk is full, and the record was not appended.</exception>
    /// <exception cref="LogFailedException">The log failed; the record may or may not be found by recovery.</exception>
    public Task<long> AppendAsync(byte stream, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken = default) =>
        AppendAsync(stream, payload.Span, canWait: false, cancellationToken);

    /// <summary>
    /// Appends a record without triggering a sync. It is written with the next urgent record, when <see cref="RequestFlush(Task)"/> is
    /// called, or after a second.
    /// </summary>
    /// <inheritdoc cref="AppendAsync(byte, ReadOnlyMemory{byte}, CancellationToken)"/>
    public Task<long> AppendLaterAsync(byte stream, ReadOnlySpan<byte> payload, CancellationToken cancellationToken = default) =>
        AppendAsync(stream, payload, canWait: true, cancellationToken);

    /// <summary>Flushes a deferred append as soon as possible. Call this after a series of appends, so that they share one sync.</summary>
    /// <param name="durable">The task of the append.</param>
    public void RequestFlush(Task durable)
    {
        lock (_gate)
        {
            // Any other append is already being written, or is queued and urgent.
            if (_filling.Durable.Task == durable)
                RequestFlush();
        }
    }

    /// <summary>
    /// Flushes a deferred append. The task may complete on the log's thread, which saves a thread wakeup per sync. The caller must not
    /// block that thread, and must still await the append for its outcome.
    /// </summary>
    /// <param name="durable">The task of the append.</param>
    public Task RequestFlushAsync(Task durable)
    {
        lock (_gate)
        {
            if (_filling.Durable.Task != durable)
                return Task.CompletedTask;
            var waiter = new TaskCompletionSource();
            (_filling.Waiters ??= []).Add(waiter);
            RequestFlush();
            return waiter.Task;
        }
    }

    private Task<long> AppendAsync(byte stream, ReadOnlySpan<byte> payload, bool canWait, CancellationToken cancellationToken)
    {
        WaitingAppend waiting;
        lock (_gate)
        {
            if (_failure is not null)
                return Task.FromException<long>(FailedBefore());
            ThrowIfClosed();
            ThrowIfTooLarge(payload);
            if (_waiting.Count == 0 && TryAdmit(stream, payload, canWait, out var durable))
                return durable;
            if (cancellationToken.IsCancellationRequested)
                return Task.FromCanceled<long>(cancellationToken);
            _waiting.Enqueue(waiting = new WaitingAppend(stream, payload.ToArray()));
            RequestFlush();
        }

        return AppendWhenAdmittedAsync(waiting, cancellationToken);
    }

    private static async Task<long> AppendWhenAdmittedAsync(WaitingAppend waiting, CancellationToken cancellationToken)
    {
        await using (cancellationToken.Register(() => waiting.Admitted.TrySetCanceled(cancellationToken)))
            return await await waiting.Admitted.Task;
    }

    private void ThrowIfTooLarge(ReadOnlySpan<byte> payload)
    {
        if (LogBatch.SizeOf(payload.Length) > _options.MaxPendingBytes)
        {
            throw new ArgumentException(
                $"A record of {payload.Length} bytes is larger than the {_options.MaxPendingBytes} bytes that may be pending.",
                nameof(payload));
        }
    }

    private bool TryAdmit(byte stream, ReadOnlySpan<byte> payload, bool canWait, out Task<long> durable)
    {
        var size = LogBatch.SizeOf(payload.Length);
        durable = _filling.Durable.Task;
        if (_pendingBytes + size > _options.MaxPendingBytes)
            return false;

        _filling.Add(stream, payload);
        _newest = durable;
        _pendingBytes += size;
        if (!canWait)
            RequestFlush();
        else if (_isAsleep)
            Monitor.Pulse(_gate);
        return true;
    }

    private void RequestFlush()
    {
        if (_filling.IsUrgent)
            return;
        _filling.IsUrgent = true;
        Monitor.Pulse(_gate);
    }

    /// <summary>Admits queued appends while there is buffer space. The caller holds the lock.</summary>
    private void AdmitWaiting()
    {
        while (_waiting.TryPeek(out var next))
        {
            if (!next.Admitted.Task.IsCompleted)
            {
                if (_pendingBytes + LogBatch.SizeOf(next.Payload.Length) > _options.MaxPendingBytes)
                    return;
                // Claim the append before adding it, so that a canceled record is never written.
                if (next.Admitted.TrySetResult(_filling.Durable.Task))
                    TryAdmit(next.Stream, next.Payload.Span, canWait: false, out _);
            }

            _waiting.Dequeue();
        }
    }

    private void ThrowIfClosed()
    {
        if (_failure is not null)
            throw FailedBefore();
        ObjectDisposedException.ThrowIf(_stopping, this);
    }

    private LogFailedException FailedBefore() => new(_directory.Path, _failure!.InnerException!);
}
