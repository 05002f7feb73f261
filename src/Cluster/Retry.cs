using Polly;

namespace Cluster;

/// <summary>Repeats an operation that fails, with a delay that doubles. By default, it repeats it until it succeeds.</summary>
/// <param name="Time">The clock for the delays.</param>
/// <param name="IsTransient">Selects the failures to retry. Any other is thrown, and so is the last one at a limit.</param>
internal sealed record Retry(TimeProvider Time, Func<Exception, bool> IsTransient)
{
    public TimeSpan Delay { get; init; } = TimeSpan.FromMilliseconds(100);

    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A failure after this time is not retried.</summary>
    public TimeSpan Within { get; init; } = TimeSpan.MaxValue;

    public int MaxAttempts { get; init; } = int.MaxValue;

    /// <summary>Receives each failure that is retried.</summary>
    public Action<Exception>? OnRetry { get; init; }

    /// <summary>Retries every failure.</summary>
    public static Retry Always(TimeProvider time, Action<Exception> onRetry) => new(time, _ => true) { OnRetry = onRetry };

    /// <summary>Returns this policy with a constant delay.</summary>
    public Retry Every(TimeSpan delay) => this with { Delay = delay, MaxDelay = delay };

    public Task RunAsync(Func<Task> operation, CancellationToken cancellationToken) => RunAsync(
        async () =>
        {
            await operation().ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    /// <summary>A grain's attempts all run on its scheduler. The token ends the retries, but does not prevent the first attempt.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> operation, CancellationToken cancellationToken)
    {
        var (began, isInGrain) = (Time.GetTimestamp(), TaskScheduler.Current != TaskScheduler.Default);
        Task<T>? failed;
        try
        {
            // Nearly all operations succeed at once, and building a pipeline costs more than many of them.
            return await operation().ConfigureAwait(isInGrain);
        }
        catch (Exception failure) when (IsTransient(failure))
        {
            failed = Task.FromException<T>(failure);
        }

        _ = failed.Exception; // Polly does not observe it if the token is canceled.
        var context = ResilienceContextPool.Shared.Get(isInGrain, cancellationToken);
        return await Pipeline(began, cancellationToken)
            .ExecuteAsync(_ => new ValueTask<T>(Interlocked.Exchange(ref failed, null) ?? operation()), context).ConfigureAwait(false);
    }

    private ResiliencePipeline Pipeline(long began, CancellationToken cancellationToken) =>
        new ResiliencePipelineBuilder { TimeProvider = Time }.AddRetry(new()
        {
            BackoffType = DelayBackoffType.Exponential,
            Delay = Delay,
            MaxDelay = MaxDelay,
            MaxRetryAttempts = MaxAttempts - 1,
            ShouldHandle = attempt => new(attempt.Outcome.Exception is { } e && IsTransient(e) && Time.GetElapsedTime(began) < Within),
            OnRetry = attempt =>
            {
                if (!cancellationToken.IsCancellationRequested)
                    OnRetry?.Invoke(attempt.Outcome.Exception!);
                return default;
            },
        }).Build();
}
