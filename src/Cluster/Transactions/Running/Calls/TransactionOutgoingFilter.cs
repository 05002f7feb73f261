using System.Runtime.ExceptionServices;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Cluster.Transactions.Running;

/// <summary>Attaches the current transaction to outgoing calls, and collects the enlistments from their responses.</summary>
internal sealed class TransactionOutgoingFilter(IServiceProvider services) : IOutgoingGrainCallFilter
{
    private readonly IOrleansBridge? _bridge = services.GetService<IOrleansBridge>();

    // Resolved lazily, because it depends on Orleans' runtime, which depends on the filters.
    private readonly Lazy<CallSender> _sender = new(services.GetRequiredService<CallSender>);

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        var (scope, enumeration) = (TransactionScope.Current, Enumerations.Transaction);
        if (scope is null && enumeration is null)
            return context.Invoke();

        if (scope is not null && !Joins(scope, context))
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

    private static string Describe(IOutgoingGrainCallContext context) =>
        $"{context.InterfaceName}.{context.MethodName} of {context.TargetId}";

    private bool Joins(TransactionScope scope, IOutgoingGrainCallContext context)
    {
        var joins = _bridge?.TryJoin(context.Request, scope.Context);
        var isOnOtherEngine = joins is null && !scope.Context.NeedsAttribute;
        if (isOnOtherEngine && OrleansTransactions.NeedsTransaction(context.Request))
        {
            throw AmbientTransaction.Refusal(
                $"{context.InterfaceName}.{context.MethodName}",
                scope,
                "its [Transaction] attribute belongs to Orleans' own engine, which commits by itself",
                "Call UseClusterTransactions() in this program and in the silos");
        }

        return joins ?? (!scope.Context.NeedsAttribute || NestedRun.IsIn(scope));
    }

    private async Task InvokeWithin(TransactionScope scope, IOutgoingGrainCallContext context)
    {
        scope.BeginCall();
        var (call, watched) = (SentCall.Begin(context.Request), scope.Watch());
        var (isLost, enlistments) = (true, default(Enlistments));
        try
        {
            var isNested = scope.Context.NeedsAttribute && NestedRun.IsIn(scope);
            RequestContext.Set(TransactionContext.Key, isNested ? scope.Context with { NeedsAttribute = false } : scope.Context);
            await InvokeAsync(scope, context, call, watched).ConfigureAwait(true);
            isLost = false;
            enlistments = TakeEnlistments(scope, context, call);
            if (enlistments is null && MustBeEnlisted(context, call))
                RefuseReplaced(scope, context);
            if (context.Response is not EnlistedResponse enlisted)
                return;
            context.Response = OrleansTransactions.Unwrap(context.Request, enlisted.Inner);
            if (context.Response.Exception is { } failure)
                ExceptionDispatchInfo.Throw(failure);
        }
        catch (Exception failure) when ((enlistments ??= TakeEnlistments(scope, context, call)) is not null)
        {
            isLost = false;
            if (enlistments is { HasWritten: true })
                scope.Refuse(enlistments.FailedCall ?? FailedCall.Describe(Describe(context), failure), failure);
            throw;
        }
        catch (Exception failure) when (isLost && !IsLoss(failure))
        {
            // A filter, a serializer or the grain's activation threw, and would throw again. The call's writes are unknown.
            isLost = false;
            scope.Refuse($"{Describe(context)} failed with {failure.GetType().Name}, so its writes are unknown", failure);
            throw;
        }
        finally
        {
            scope.EndCall(enlistments, isLost, watched);
        }
    }

    /// <summary>Prefers the response as it arrived, because a filter that sets the result replaces the response.</summary>
    private Enlistments? TakeEnlistments(TransactionScope scope, IOutgoingGrainCallContext context, SentCall call)
    {
        if ((call.Response ?? context.Response) is not { } response)
            return null;
        var enlisted = _bridge?.Inspect(response, scope) ?? response as EnlistedResponse;
        if (enlisted is not null)
            _sender.Value.Learn(context.TargetId, enlisted.Silo);
        return enlisted?.TakeEnlistments();
    }

    /// <summary>An observer runs no filters, and a filter may have answered the call by itself.</summary>
    private bool MustBeEnlisted(IOutgoingGrainCallContext context, SentCall call) =>
        !context.TargetId.IsClient() && (call.Response is not null || !_sender.Value.IsInstalled);

    private static void RefuseReplaced(TransactionScope scope, IOutgoingGrainCallContext context)
    {
        var failure = new InvalidOperationException(
            $"A call filter replaced the response of {Describe(context)}, so the transaction cannot know what the call wrote. "
                + "Register the silo's incoming filters after AddCluster().");
        scope.Refuse($"{Describe(context)} lost its response to a call filter", failure);
        throw failure;
    }

    /// <exception cref="TransactionAbortedException">The call was abandoned.</exception>
    private async ValueTask InvokeAsync(TransactionScope scope, IOutgoingGrainCallContext context, SentCall sent, PendingCall? watched)
    {
        var call = context.Invoke();
        if (watched is not null && !call.IsCompleted && await Task.WhenAny(call, watched.Task).ConfigureAwait(true) != call)
        {
            _ = AbandonLateAsync(scope, context, sent, call);
            throw new TransactionAbortedException(
                $"Transaction {scope.Context.Id.Name} can't continue: a silo has died while it waited for "
                    + $"{Describe(context)}, which may be lost.",
                TransactionAbortCause.ParticipantLost);
        }

        await call.ConfigureAwait(true);
    }

    /// <summary>Collects the enlistments from a late response to an abandoned call, so that their locks are released.</summary>
    private async Task AbandonLateAsync(TransactionScope scope, IOutgoingGrainCallContext context, SentCall sent, Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (TakeEnlistments(scope, context, sent) is { } enlistments)
            scope.Add(enlistments);
    }
}
