using Cluster.Locks;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>Runs a grain method in its caller's transaction, and returns the enlistments with the response.</summary>
internal sealed class TransactionIncomingFilter(IServiceProvider services) : IIncomingGrainCallFilter
{
    // Resolved lazily, because the runner calls grains, and filters are created before grains can be called.
    private readonly Lazy<TransactionRunner> _runner = new(services.GetRequiredService<TransactionRunner>);
    private readonly IOrleansBridge? _bridge = services.GetService<IOrleansBridge>();
    private readonly string _silo = services.GetRequiredService<ILocalParticipants>().Silo;

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (RequestContext.Get(TransactionContext.Key) is TransactionContext transaction)
            return InvokeWithin(transaction, context);
        var enumeration = RequestContext.Get(Enumerations.Key) as string;
        var hasNoScope = TransactionScope.Current is null && LockOwner.Current is null;
        var isClean = hasNoScope && (enumeration ?? Enumerations.Transaction) is null;
        return isClean ? context.Invoke() : InvokeOutside(context, enumeration);
    }

    private async Task InvokeWithin(TransactionContext transaction, IIncomingGrainCallContext context)
    {
        // Only the scope carries the transaction from here. Code that outlives the call must not enlist more grains.
        RequestContext.Remove(TransactionContext.Key);
        var scope = new TransactionScope(transaction, isRoot: false, late => _runner.Value.Abandon(transaction.Id, late));
        (TransactionScope.Current, Enumerations.Transaction) = (scope, null);
        LockOwner.Leave();
        var isBridged = _bridge?.IsJoined(context.Request) == true;
        Response response;
        try
        {
            await context.Invoke().ConfigureAwait(true);
            response = context.Response ?? Response.Completed;
        }
#pragma warning disable CA1031 // Returned to the caller with the enlistments.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            response = Response.FromException(failure);
        }

        StaleActivations.Check(context.TargetContext, isBridged ? _bridge!.FindFailure(response) : response.Exception);
        context.Response = isBridged
            ? _bridge!.Enlist(response, scope.Close(), _silo)
            : EnlistedResponse.Wrap(response, scope.Close(), _silo);
    }

    /// <summary>Clears the ambient transaction and lock owner that an unrelated call has inherited.</summary>
    private static async Task InvokeOutside(IIncomingGrainCallContext context, string? enumeration)
    {
        RequestContext.Remove(Enumerations.Key);
        (TransactionScope.Current, Enumerations.Transaction) = (null, enumeration);
        LockOwner.Leave();
        await context.Invoke().ConfigureAwait(true);
    }
}
