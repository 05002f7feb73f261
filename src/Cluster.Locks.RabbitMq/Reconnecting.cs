namespace Cluster.Locks.RabbitMq;

/// <summary>
/// A connection that is opened on first use and reopened after it closes. Callers share the attempt, so they cannot cancel it.
/// </summary>
internal sealed class Reconnecting<T>(Func<Task<T>> make, Func<T, bool> isOpen) : IAsyncDisposable
    where T : class, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private Task<T>? _made;
    private volatile T? _last;
    private bool _isDisposed;

    public Task<T> GetAsync()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(RabbitMqLocks));
            if (_made is not { IsCompleted: false } && (_last is null || !isOpen(_last)))
            {
                var former = _made;
                _made = Task.Run(async () =>
                {
                    await CloseAsync(former).ConfigureAwait(false);
                    return _last = await make().ConfigureAwait(false);
                });
            }

            return _made!;
        }
    }

    /// <summary>Closes the connection. If it is still opening, it is closed in the background.</summary>
    public async ValueTask DisposeAsync()
    {
        Task<T>? made;
        lock (_gate)
        {
            _isDisposed = true;
            made = _made;
        }

        var closing = CloseAsync(made);
        if (made is { IsCompleted: true })
            await closing.ConfigureAwait(false);
    }

    private static async Task CloseAsync(Task<T>? made)
    {
        if (made is null)
            return;
        try
        {
            await (await made.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (BrokerFailure.Is(e))
        {
            // The connection never opened, or is already closed.
        }
    }
}
