using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Transactions.Running;

/// <summary>Attaches the current transaction to outgoing calls, and collects the enlistments from their responses.</summary>
internal sealed class TransactionOutgoingFilter(ILogger<TransactionRunner> logger) : IOutgoingGrainCallFilter
{
    private readonly ConcurrentDictionary<Type, bool> _warnedOf = new();

    public Task Invoke(IOutgoingGrainCallContext context) =>
        TransactionScope.Current is { } scope && TransactionalCalls.Includes(context.Request)
            ? InvokeWithin(scope, context)
            : context.Invoke();

    private async Task InvokeWithin(TransactionScope scope, IOutgoingGrainCallContext context)
    {
        if (OrleansTransactions.Includes(context.Request) && _warnedOf.TryAdd(context.Request.GetType(), true))
            logger.OrleansTransactionInside(context.InterfaceName, context.MethodName);
        scope.BeginCall();
        Enlistments? enlistments = null;
        var isLost = true;
        var watched = scope.Watch();
        try
        {
            RequestContext.Set(TransactionContext.Key, scope.Context);
            await InvokeAsync(scope, context, watched).ConfigureAwait(true);
            isLost = false;
            if (context.Response is not EnlistedResponse enlisted)
                return;
            enlistments = enlisted.TakeEnlistments();
            context.Response = OrleansTransactions.Unwrap(context.Request, enlisted.Inner);
            if (context.Response.Exception is not { } failure)
                return;
            if (enlistments is { HasWritten: true })
            {
                scope.Refuse(
                    enlistments.FailedCall
                        ?? FailedCall.Describe($"{context.InterfaceName}.{context.MethodName} of {context.TargetId}", failure),
                    failure);
            }
            ExceptionDispatchInfo.Throw(failure);
        }
        finally
        {
            scope.EndCall(enlistments, isLost, watched);
        }
    }

    /// <exception cref="TransactionAbortedException">The call was abandoned.</exception>
    private static async ValueTask InvokeAsync(TransactionScope scope, IOutgoingGrainCallContext context, PendingCall? watched)
    {
        var call = context.Invoke();
        if (watched is not null && !call.IsCompleted && await Task.WhenAny(call, watched.Task).ConfigureAwait(true) != call)
        {
            _ = AbandonLateAsync(scope, context, call);
            throw new TransactionAbortedException(
                $"Transaction {scope.Context.Id.Name} can't continue: a silo has died while it waited for "
                    + $"{context.InterfaceName}.{context.MethodName} of {context.TargetId}, which may be lost.",
                TransactionAbortCause.ParticipantLost);
        }

        await call.ConfigureAwait(true);
    }

    /// <summary>Collects the enlistments from a late response to an abandoned call, so that their locks are released.</summary>
    private static async Task AbandonLateAsync(TransactionScope scope, IOutgoingGrainCallContext context, Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.IsCompletedSuccessfully && context.Response is EnlistedResponse late && late.TakeEnlistments() is { } enlistments)
            scope.Add(enlistments);
    }
}
