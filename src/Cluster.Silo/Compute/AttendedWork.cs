namespace Cluster.Silo.Compute;

/// <summary>Work for somebody who asks for its result again and again. It is cancelled when nobody has asked for a while.</summary>
internal sealed class AttendedWork<T> : IDisposable
    where T : class
{
    /// <summary>Callers ask several times a second; one that is silent for this long has ended or lost interest.</summary>
    internal static readonly TimeSpan Abandoned = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly ITimer _abandonment;

    public AttendedWork(Func<CancellationToken, Task<T>> work, TimeProvider time)
    {
        _time = time;
        _abandonment = time.CreateTimer(_ => _ = _stop.CancelAsync(), null, Abandoned, Timeout.InfiniteTimeSpan);

        // Off the grain's scheduler: results are large, and calls have to get through.
        Result = Task.Run(() => work(_stop.Token));
    }

    /// <summary>The result, once it is there.</summary>
    public Task<T> Result { get; }

    /// <summary>Waits for the result; false when the work still runs after <paramref name="wait"/>.</summary>
    public async Task<bool> EndsWithinAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        _abandonment.Change(Abandoned, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(Result, Task.Delay(wait, _time, cancellationToken));
        return Result.IsCompleted;
    }

    /// <summary>Cancels the work, if it runs.</summary>
    public void Dispose()
    {
        _abandonment.Dispose();
        _stop.Cancel();
    }
}
