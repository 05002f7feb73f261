using Orleans.Runtime;

namespace Cluster.Locks.Session;

/// <summary>
/// Runs long polls under one timeout and cancellation token. Retries a poll that fails because a silo crashed or is unreachable.
/// </summary>
internal sealed class WaitDeadline : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _end;
    private readonly CancellationToken _caller;
    private readonly TimeProvider _time;

    public WaitDeadline(TimeProvider time, TimeSpan timeout, CancellationToken caller)
    {
        caller.ThrowIfCancellationRequested();
        _time = time;
        _caller = caller;
        _timeout = new CancellationTokenSource(timeout, time);
        _end = CancellationTokenSource.CreateLinkedTokenSource(_timeout.Token, caller);
    }

    /// <summary>Returns the response, or null on timeout.</summary>
    /// <exception cref="OperationCanceledException">The caller canceled.</exception>
    public async Task<T?> AskAsync<T>(Func<Task<T>> ask) where T : class
    {
        try
        {
            return await new Retry(_time, IsTransportFailure).Every(RetryDelay).RunAsync(() => ask().WaitAsync(_end.Token), _end.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            _caller.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>Whether an exception is a transport failure, either from Orleans or from the client's deadline handling.</summary>
    public static bool IsTransportFailure(Exception e) =>
        e is ClusterUnreachableException or OutcomeUnknownException or TimeoutException or OrleansException;

    public void Dispose()
    {
        _end.Dispose();
        _timeout.Dispose();
    }
}
