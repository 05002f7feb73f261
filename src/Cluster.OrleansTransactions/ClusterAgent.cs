using Cluster.Transactions;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Transactions;
using TransactionContext = Cluster.Transactions.Running.TransactionContext;

namespace Cluster.OrleansTransactions;

/// <summary>
/// Runs each transaction of Orleans' API as one attempt on Cluster's engine. Orleans runs the code, and turns its outcome into Orleans'
/// exceptions. Thread-safe.
/// </summary>
internal sealed class ClusterAgent(IServiceProvider services, IOptions<TransactionalStateOptions> options) : ITransactionAgent
{
    // Resolved lazily, because the agent is created with the first request of a [Transaction] method, which may be on a link's thread.
    private readonly Lazy<TransactionRunner> _runner = new(services.GetRequiredService<TransactionRunner>);

    /// <summary>This method must not be async: Orleans runs the code in the caller's context, which has to keep the scope.</summary>
    public Task<TransactionInfo> StartTransaction(bool readOnly, TimeSpan timeout)
    {
        var (runner, limits) = (_runner.Value, options.Value);
        var origin = runner.Origin(runner.NextId(), runner.CurrentOwner()) with { LockTimeout = limits.LockTimeout };
        var context = new TransactionContext(origin, IsSnapshot: false, readOnly, limits.LockAcquireTimeout) { NeedsAttribute = true };
        var allPhases = limits.LockAcquireTimeout + limits.LockTimeout + limits.PrepareTimeout;
        var attempt = new TransactionAttempt(runner, context, runner.Now, timeout > allPhases ? timeout : allPhases);
        TransactionScope.Current = attempt.Scope;
        return AdmitAsync(runner, attempt, timeout);
    }

    public async Task<(TransactionalStatus Status, Exception? exception)> Resolve(TransactionInfo transactionInfo)
    {
        var attempt = EndCode(transactionInfo);
        var (outcome, failure) = await attempt.FinishAsync(OrleansBridge.FindForeign(transactionInfo), CancellationToken.None)
            .ConfigureAwait(true);
        return failure is null ? StatusOf(outcome, attempt.Id.Name) : (TransactionalStatus.CommitFailure, failure);
    }

    public async Task Abort(TransactionInfo transactionInfo)
    {
        var attempt = EndCode(transactionInfo);
        attempt.Abort(AbortCause.Requested);
        await attempt.NotifyEndAsync(isCommitted: false).ConfigureAwait(true);
    }

    private static (TransactionalStatus, Exception?) StatusOf(OutcomeEffect end, string name)
    {
        if (end.Outcome == TransactionOutcome.Committed)
            return (TransactionalStatus.Ok, null);
        if (end.Outcome == TransactionOutcome.Unknown)
        {
            var doubt = new TransactionInDoubtException($"Transaction {name} timed out while it was being decided.", name);
            return (TransactionalStatus.TMResponseTimeout, doubt);
        }

        var status = end.Cause switch
        {
            AbortCause.Deadline => TransactionalStatus.PrepareTimeout,
            AbortCause.Refused or AbortCause.Overtaken => TransactionalStatus.CascadingAbort,
            _ => TransactionalStatus.BrokenLock,
        };
        var message = $"Transaction {name} {ClusterTransactions.Describe(end.Cause)}. Nothing took effect.";
        return (status, new TransactionAbortedException(message, ClusterTransactions.Public(end.Cause)));
    }

    private static async Task<TransactionInfo> AdmitAsync(TransactionRunner runner, TransactionAttempt attempt, TimeSpan timeout)
    {
        if (!await runner.Admission.EnterAsync(timeout, CancellationToken.None).ConfigureAwait(true))
            throw new OrleansStartTransactionFailedException(ClusterTransactions.NotAdmitted());
        try
        {
            runner.Add(attempt);
        }
        catch
        {
            runner.Admission.Leave();
            throw;
        }

        // The time in the queue must not count as time without a response, or the first requests would be sent twice.
        attempt.Tick(runner.Now);

        // Orleans neither resolves nor aborts a transaction whose exception it cannot serialize. The deadline then ends the attempt.
        attempt.Outcome.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(runner.Admission.Leave);
        attempt.Scope.IsCodeRunning = true;
        return OrleansBridge.InfoOf(attempt.Scope.Context);
    }

    private static TransactionAttempt EndCode(TransactionInfo info)
    {
        if (TransactionScope.Current?.Attempt is not { } attempt || OrleansBridge.GuidOf(attempt.Id) != info.TransactionId)
            throw new InvalidOperationException($"Transaction {info.Id} must be ended by the method that started it.");
        attempt.EndCode();
        return attempt;
    }
}
