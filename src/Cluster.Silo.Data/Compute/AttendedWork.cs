namespace Cluster.Silo.Compute;

/// <summary>Background work whose result a caller polls for. The work is canceled if polling stops.</summary>
internal sealed class AttendedWork<T> : IDisposable
    where T : class
{
    /// <summary>Callers poll several times a second. A caller that is silent for this long has exited or given up.</summary>
    internal static readonly TimeSpan Abandoned = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly ITimer _abandonment;

    public AttendedWork(Func<CancellationToken, Task<T>> work, TimeProvider time)
    {
        _time = time;
        _abandonment = time.CreateTimer(_ => _ = _stop.CancelAsync(), null, Abandoned, Timeout.InfiniteTimeSpan);

        // Run off the grain's scheduler, so that processing large results does not block calls.
        Result = Task.Run(() => work(_stop.Token));
    }

    public Task<T> Result { get; }

    /// <summary>Waits for the result. Returns false if the work is still running after <paramref name="wait"/>.</summary>
    public async Task<bool> EndsWithinAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        _abandonment.Change(Abandoned, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(Result, Task.Delay(wait, _time, cancellationToken));
        return Result.IsCompleted;
    }

    /// <summary>Cancels the work if it is still running.</summary>
    public void Dispose()
    {
        _abandonment.Dispose();
        _stop.Cancel();
    }
}
