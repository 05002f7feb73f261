using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Running;

/// <summary>Runs a transaction's code once and then tries to commit.</summary>
internal sealed class AttemptRun<TResult>(
    TransactionRunner runner, TransactionContext context, Func<ClusterTransaction, Task<TResult>> code)
{
    public async Task<AttemptEnd<TResult>> RunAsync(CancellationToken cancellationToken)
    {
        var attempt = runner.Begin(context);
        using var cancelling = cancellationToken.Register(() => attempt.Abort(AbortCause.Requested));
        using var over = new CancellationTokenSource();
        var running = RunCodeAsync(attempt, over.Token);
        if (!running.IsCompleted)
            await Task.WhenAny(running, attempt.Outcome).ConfigureAwait(true);
        if (!running.IsCompleted)
        {
            // The attempt timed out or was canceled. Its code keeps running, but can no longer commit anything.
            var ending = EndLateAsync(attempt, running);
            await over.CancelAsync().ConfigureAwait(true);
            if (attempt.NonGrain.Observers.Any(observer => observer.BorrowsFromCaller))
                await ending.ConfigureAwait(true);
            var given = await attempt.Outcome.ConfigureAwait(true);
            cancellationToken.ThrowIfCancellationRequested();
            return new AttemptEnd<TResult>(given.Outcome, given.Cause, default, null);
        }

        var (result, failure) = (default(TResult), default(Exception));
        try
        {
            result = await running.ConfigureAwait(true);
        }
#pragma warning disable CA1031 // Rethrown if the code's reads are valid.
        catch (Exception thrown)
#pragma warning restore CA1031
        {
            failure = thrown;
        }

        var (outcome, reported) = await attempt.FinishAsync(failure, cancellationToken).ConfigureAwait(true);
        return new AttemptEnd<TResult>(outcome.Outcome, outcome.Cause, result, reported);
    }

    private static async Task EndLateAsync(TransactionAttempt attempt, Task running)
    {
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await attempt.NotifyEndAsync(isCommitted: false).ConfigureAwait(false);
    }

    private async Task<TResult> RunCodeAsync(TransactionAttempt attempt, CancellationToken over)
    {
        var scope = TransactionScope.Current = attempt.Scope;
        scope.IsCodeRunning = true;
        try
        {
            return await code(new ClusterTransaction(scope, over)).ConfigureAwait(true);
        }
        finally
        {
            attempt.EndCode();
        }
    }
}
