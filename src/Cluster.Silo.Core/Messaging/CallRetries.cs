namespace Cluster.Silo;

/// <summary>The retry policy for calls to a silo. By default, a call is retried for as long as the silo is active.</summary>
internal sealed record CallRetries
{
    private static readonly TimeSpan MembershipCheck = TimeSpan.FromMilliseconds(100);

    /// <summary>No attempt starts later than this after the first.</summary>
    public TimeSpan Within { get; init; } = TimeSpan.MaxValue;

    public int MaxAttempts { get; init; } = int.MaxValue;

    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Receives the failure of each attempt.</summary>
    public Action<Exception>? OnFailure { get; init; }

    /// <summary>
    /// Retries an idempotent call until the silo responds. Returns null if the silo is dead, or if an attempt failed and either the silo is
    /// no longer active or the retry limit is reached. The call may still have taken effect.
    /// </summary>
    /// <remarks>
    /// The first attempt does not require an active silo, because the caller may know of a new silo before membership does.
    /// </remarks>
    public async Task<Reply<T>?> AskAsync<T>(
        Func<Task<T>> call, Func<SiloStatus> status, TimeProvider time, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var attempts = 0;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await UnlessDeadAsync(call(), status, time, cancellationToken);
            }
            catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
            {
                OnFailure?.Invoke(e);
            }

            if (++attempts == MaxAttempts || status() != SiloStatus.Active)
                break;

            await Task.Delay(Pause, time, cancellationToken);
        }
        while (status() == SiloStatus.Active && time.GetElapsedTime(started) < Within);

        return null;
    }

    /// <summary>A call to a silo that died may fail long after the cluster has declared it dead.</summary>
    private static async Task<Reply<T>?> UnlessDeadAsync<T>(
        Task<T> call, Func<SiloStatus> status, TimeProvider time, CancellationToken cancellationToken)
    {
        while (!call.IsCompleted)
        {
            if (cancellationToken.IsCancellationRequested || status() == SiloStatus.Dead)
            {
                call.Ignore();
                cancellationToken.ThrowIfCancellationRequested();
                return null;
            }

            Task waiting = call.WaitAsync(MembershipCheck, time, cancellationToken);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        return new Reply<T>(await call);
    }
}

/// <summary>A silo's response, which may itself be null.</summary>
internal readonly record struct Reply<T>(T Value);
