namespace Cluster.Silo;

/// <summary>
/// Pauses a background loop until it is signaled, so that an idle loop wakes no thread. Each pause has a minimum length, which batches work
/// that arrives close together. Supports one waiter. Signaling is thread-safe.
/// </summary>
/// <param name="interval">The shortest pause.</param>
/// <param name="time">The clock.</param>
internal sealed class LoopPause(TimeSpan interval, TimeProvider time)
{
    private TaskCompletionSource _signal = NewSignal();
    private int _isSignaled;

    /// <summary>Signals pending work. The pause ends once its minimum length has elapsed.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _isSignaled, 1) == 0)
            Volatile.Read(ref _signal).TrySetResult();
    }

    /// <summary>Waits for a signal since the previous pause, or for the timeout. Always waits at least the minimum pause.</summary>
    /// <param name="longest">The timeout.</param>
    /// <param name="stopping">Cancels the wait.</param>
    /// <returns>Whether the loop was signaled.</returns>
    public async Task<bool> WaitAsync(TimeSpan longest, CancellationToken stopping)
    {
        var began = time.GetTimestamp();
        if (longest > interval)
            await Volatile.Read(ref _signal).Task.WaitAsync(longest, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await EndAsync(began, stopping).ConfigureAwait(false);
    }

    /// <summary>Like the other overload, with a tick of the <see cref="BackgroundClock"/> as the latest end.</summary>
    public async Task<bool> WaitAsync(Task tick, CancellationToken stopping)
    {
        var began = time.GetTimestamp();
        await Task.WhenAny(Volatile.Read(ref _signal).Task, tick).WaitAsync(stopping).ConfigureAwait(false);
        return await EndAsync(began, stopping).ConfigureAwait(false);
    }

    /// <summary>Waits for the first <see cref="Signal"/>, so that the loop of an unused feature never runs.</summary>
    public Task WaitForFirstUseAsync(CancellationToken stopping) => Volatile.Read(ref _signal).Task.WaitAsync(stopping);

    private async ValueTask<bool> EndAsync(long began, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        if (interval - time.GetElapsedTime(began) is var left && left > TimeSpan.Zero)
            await Task.Delay(left, time, stopping).ConfigureAwait(false);

        // Order matters: a concurrent signaler either finds the new signal, or sets the old one and has its work handled now.
        Volatile.Write(ref _signal, NewSignal());
        return Interlocked.Exchange(ref _isSignaled, 0) == 1;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
