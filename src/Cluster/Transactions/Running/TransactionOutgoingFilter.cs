using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Cluster.Transactions.Running;

/// <summary>Attaches the current transaction to outgoing calls, and collects the enlistments from their responses.</summary>
internal sealed class TransactionOutgoingFilter(ILogger<TransactionRunner> logger) : IOutgoingGrainCallFilter
{
    private readonly ConcurrentDictionary<Type, bool> _warnedOf = new();

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        var (scope, enumeration) = (TransactionScope.Current, Enumerations.Transaction);
        if (scope is null && enumeration is null)
            return context.Invoke();

        if (TransactionalCalls.Includes(context.Request))
            return scope is null ? InvokeEnumerated(enumeration!, context) : InvokeWithin(scope, context);

        enumeration ??= scope!.IsActive ? scope.Context.Id.Name : null;
        return enumeration is not null && Enumerations.Includes(context.Request)
            ? InvokeEnumerated(enumeration, context)
            : context.Invoke();
    }

    private static async Task InvokeEnumerated(string transaction, IOutgoingGrainCallContext context)
    {
        RequestContext.Set(Enumerations.Key, transaction);
        await context.Invoke().ConfigureAwait(true);
    }

    /// <summary>Whether a call may have failed because a silo, a connection or a message was lost, so that a retry may succeed.</summary>
    private static bool IsLoss(Exception failure) => failure switch
    {
        AccessDeniedException => false,
        OrleansException => !OrleansTransactions.IsOwn(failure),

        // Orleans cannot serialize the exception with which its placement times out.
        CodecNotFoundException => failure.Message.Contains("Polly.", StringComparison.Ordinal),
        _ => failure is ClusterException or TimeoutException or OperationCanceledException or ObjectDisposedException or IOException,
    };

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
        catch (Exception failure) when (isLost && !IsLoss(failure))
        {
            // A filter, a serializer or the grain's activation threw, and would throw again. The call's writes are unknown.
            isLost = false;
            var call = $"{context.InterfaceName}.{context.MethodName}";
            scope.Refuse($"{call} of {context.TargetId} failed with {failure.GetType().Name}, so its writes are unknown", failure);
            if (failure is not NotSupportedException || !OrleansTransactions.MustJoin(context.Request))
                throw;

            throw new NotSupportedException(
                $"{failure.Message} {call} has [Transaction(TransactionOption.Join)], which needs a transaction of Orleans.Transactions. "
                    + "Remove the attribute, and give the grain Cluster's ITransactionalState.",
                failure);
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
