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
        var running = RunCodeAsync(attempt.Scope, over.Token);
        if (!running.IsCompleted)
            await Task.WhenAny(running, attempt.Outcome).ConfigureAwait(true);
        if (!running.IsCompleted)
        {
            // The attempt timed out or was canceled. Its code keeps running, but can no longer commit anything.
            _ = running.ContinueWith(
                static ended => _ = ended.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            await over.CancelAsync().ConfigureAwait(true);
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

        // If a call threw after writing, treat the code as failed even though it caught the exception. Nothing is committed, and the
        // failure is meaningful only if the reads are still valid.
        failure = attempt.Commit(await attempt.PrepareNonGrainAsync(failure ?? attempt.Scope.Refusal).ConfigureAwait(true));

        var outcome = await attempt.Outcome.WaitAsync(failure is null ? cancellationToken : CancellationToken.None).ConfigureAwait(true);
        if (failure is null && outcome.Cause == AbortCause.Requested)
            cancellationToken.ThrowIfCancellationRequested();
        return new AttemptEnd<TResult>(outcome.Outcome, outcome.Cause, result, failure);
    }

    private async Task<TResult> RunCodeAsync(TransactionScope scope, CancellationToken over)
    {
        TransactionScope.Current = scope;
        return await code(new ClusterTransaction(scope, over)).ConfigureAwait(true);
    }
}
