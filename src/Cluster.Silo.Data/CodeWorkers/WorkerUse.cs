using System.Linq.Expressions;

namespace Cluster.Silo.Compute;

/// <summary>The place of some work in a code worker. A crash of that worker may be due to the work until this is disposed.</summary>
/// <param name="work">The work.</param>
/// <param name="process">The worker.</param>
/// <param name="lost">Completes with the <see cref="WorkerLostException.Blame"/> when the worker has ended.</param>
/// <param name="release">Ends the use once a task has completed, and ends the worker if that takes too long.</param>
internal sealed class WorkerUse(CodeWork work, CodeProcess process, Task<string?> lost, Func<WorkerUse, Task, Task> release) : IDisposable
{
    private static readonly TimeSpan ExitDelay = TimeSpan.FromSeconds(5);
    private static long _calls;
    private Task _abandoned = Task.CompletedTask;
    private Task? _first;
    private Task? _released;

    public CodeWork Work => work;

    /// <summary>Completes when the worker accepts calls, or has ended.</summary>
    public Task Started => Task.WhenAny(process.Joined, lost);

    /// <inheritdoc cref="WorkerUse" path="/param[@name='lost']"/>
    public Task<string?> Lost => lost;

    /// <summary>Calls a service in the worker. Cancellation returns at once, and cancels the token that the service has.</summary>
    /// <exception cref="WorkerLostException">The worker has ended.</exception>
    public async Task<T> CallAsync<TService, T>(Expression<Func<TService, Task<T>>> call, CancellationToken cancellationToken)
    {
        var running = SendAsync(WorkerCall.Of(call), cancellationToken);
        _first ??= running;
        try
        {
            return (T)(await running.WaitAsync(cancellationToken))!;
        }
        finally
        {
            if (!running.IsCompleted)
                _abandoned = Task.WhenAll(_abandoned, running);
        }
    }

    /// <summary>Makes a last call that stops the work, and ends the use. Returns when the code has stopped, one way or another.</summary>
    public Task EndAsync<TService>(Expression<Func<TService, Task>> drop)
    {
        return _released ??= release(this, DropAsync());

        async Task DropAsync()
        {
            // The worker may run calls in any order, and the first one opens the work.
            await (_first ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_abandoned, SendAsync(WorkerCall.Of(drop), CancellationToken.None));
        }
    }

    public void Dispose() => _released ??= release(this, _abandoned);

    private async Task<object?> SendAsync(WorkerCall call, CancellationToken cancellationToken)
    {
        await Started.ConfigureAwait(false);
        if (!lost.IsCompleted)
        {
            var (worker, number) = (await process.Joined.ConfigureAwait(false), Interlocked.Increment(ref _calls));
            cancellationToken.ThrowIfCancellationRequested();
            var reply = worker.CallAsync(number, call);
            await using var cancelling = cancellationToken.Register(() => worker.CancelAsync(number).Ignore()).ConfigureAwait(false);
            await Task.WhenAny(reply, lost).ConfigureAwait(false);

            // Orleans may notice the broken connection before the silo knows why the process has ended.
            if (reply.Exception?.InnerException is OrleansMessageRejectionException or ClientNotAvailableException)
                await Task.WhenAny(lost, Task.Delay(ExitDelay, CancellationToken.None)).ConfigureAwait(false);

            if (reply.IsCompletedSuccessfully || !lost.IsCompleted)
                return (await reply.ConfigureAwait(false)).Value;

            reply.Ignore();
        }

        throw new WorkerLostException(await lost.ConfigureAwait(false));
    }
}
