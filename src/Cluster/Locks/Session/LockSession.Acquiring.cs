using Cluster.Locks.Protocol;

namespace Cluster.Locks.Session;

/// <summary>Lock acquisition.</summary>
internal sealed partial class LockSession
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(49);

    /// <summary>
    /// Acquires the lock, or withdraws the request and returns null after <paramref name="timeout"/>. A zero timeout tries once.
    /// </summary>
    public ValueTask<LockHandle?> TryAcquireAsync(LockTerms terms, bool sticky, TimeSpan timeout, CancellationToken cancellationToken) =>
        LockTelemetry.IsObserved
            ? ObserveAsync(terms, sticky, timeout, cancellationToken)
            : AskAsync(terms, sticky, timeout, cancellationToken);

    /// <summary>Validates a timeout up front. If the timer rejected it later, the request would never be withdrawn.</summary>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The timeout is negative and not <see cref="Timeout.InfiniteTimeSpan"/>, or longer than a timer can be (49 days).
    /// </exception>
    public static void CheckTimeout(TimeSpan timeout)
    {
        if (timeout != Timeout.InfiniteTimeSpan && (timeout < TimeSpan.Zero || timeout > MaxTimeout))
        {
            throw new ArgumentOutOfRangeException(
                nameof(timeout), timeout, "A timeout must be zero, positive up to 49 days, or Timeout.InfiniteTimeSpan.");
        }
    }

    /// <exception cref="TimeoutException">The lock was not granted within <paramref name="timeout"/>.</exception>
    public async ValueTask<LockHandle> AcquireAsync(LockTerms terms, bool sticky, TimeSpan? timeout, CancellationToken cancellationToken) =>
        await TryAcquireAsync(terms, sticky, timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
        ?? throw LockErrors.TimedOut(terms, timeout!.Value, ShardOf(terms.Name).Link.HeldUntil > Now);

    // A separate method, so that no closure is allocated while telemetry is off.
    private ValueTask<LockHandle?> ObserveAsync(LockTerms terms, bool sticky, TimeSpan timeout, CancellationToken cancellationToken) =>
        LockTelemetry.ObserveAsync(terms, () => AskAsync(terms, sticky, timeout, cancellationToken));

    private ValueTask<LockHandle?> AskAsync(LockTerms terms, bool sticky, TimeSpan timeout, CancellationToken cancellationToken)
    {
        CheckTimeout(timeout);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<LockHandle?>(cancellationToken);

        var behalf = LockRequester.Current;
        var shard = ShardOf(terms.Name);
        LocalWaiter waiter;
        IClaimManager asked;
        using (shard.Enter())
        {
            var now = Now;
            if (LockOwner.Current is { IsReentrant: true } owner && owner.Holding(this, terms.Key)?.Reenter(terms.Mode, now) is { } again)
                return new ValueTask<LockHandle?>(again);

            var isDeferred = timeout != TimeSpan.Zero && shard.Deferred.IsNeeded;
            if (!isDeferred && shard.FindPool(terms, sticky, behalf)?.TryTake(now) is { } here)
                return new ValueTask<LockHandle?>(here);

            waiter = new LocalWaiter { NoWait = timeout == TimeSpan.Zero };
            asked = isDeferred ? shard.Deferred.Add(waiter, terms, sticky, behalf) : shard.Ask(waiter, terms, sticky, behalf, now);
        }

        return timeout == Timeout.InfiniteTimeSpan && !cancellationToken.CanBeCanceled
            ? new ValueTask<LockHandle?>(waiter.Task)
            : WaitAsync(shard, asked, waiter, timeout, cancellationToken);
    }

    /// <summary>Acquires a lock with a standalone claim, which is neither pooled nor attributed to the ambient owner.</summary>
    public ValueTask<LockHandle?> ClaimAsync(LockTerms terms, string? label, TimeSpan timeout, CancellationToken cancellationToken) =>
        LockTelemetry.IsObserved
            ? LockTelemetry.ObserveAsync(terms, () => AskAloneAsync(terms, label, timeout, cancellationToken))
            : AskAloneAsync(terms, label, timeout, cancellationToken);

    private async ValueTask<LockHandle?> AskAloneAsync(
        LockTerms terms, string? label, TimeSpan timeout, CancellationToken cancellationToken)
    {
        CheckTimeout(timeout);
        cancellationToken.ThrowIfCancellationRequested();
        var shard = ShardOf(terms.Name);
        var waiter = new LocalWaiter { NoWait = timeout == TimeSpan.Zero };
        var own = new UnpooledLock(shard, terms, waiter, label is null ? null : LockOwner.Labelled(label));
        using (shard.Enter())
            own.Ask(Now);
        return await WaitAsync(shard, own, waiter, timeout, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<LockHandle?> WaitAsync(
        ClientShard shard, IClaimManager asked, LocalWaiter waiter, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var maxWait = timeout == TimeSpan.Zero ? Options.AnswerTimeout : timeout;
        await ((Task)waiter.Task).WaitAsync(maxWait, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (waiter.Task.IsCompleted)
            return await TakeAsync(waiter, cancellationToken).ConfigureAwait(false);

        bool gaveUp;
        using (shard.Enter())
            gaveUp = asked.GiveUp(waiter, Now);
        if (!gaveUp)
            return await TakeAsync(waiter, cancellationToken).ConfigureAwait(false);

        cancellationToken.ThrowIfCancellationRequested();
        return timeout == TimeSpan.Zero
            ? throw new ClusterUnreachableException(
                $"No silo answered within {maxWait} whether the lock is free. It is not held, and the request is withdrawn. "
                + "Locks need a majority of the silos, or the database where Cluster:Locks:KeepInRegisters is false.")
            : null;
    }

    /// <summary>Returns the waiter's result. Releases the lock instead if the caller has canceled in the meantime.</summary>
    private static async ValueTask<LockHandle?> TakeAsync(LocalWaiter waiter, CancellationToken cancellationToken)
    {
        var handle = await waiter.Task.ConfigureAwait(false);
        if (cancellationToken.IsCancellationRequested)
        {
            handle?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
        }

        return handle;
    }
}
