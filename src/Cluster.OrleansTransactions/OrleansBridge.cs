using System.Reflection;
using System.Runtime.InteropServices;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;
using OrleansContext = Orleans.Transactions.TransactionContext;
using TransactionContext = Cluster.Transactions.Running.TransactionContext;

namespace Cluster.OrleansTransactions;

/// <summary>
/// Keeps Orleans' <see cref="TransactionInfo"/> beside Cluster's transaction in calls. Orleans' record gives the code its ID and its
/// exceptions. Cluster's enlistments say what to commit.
/// </summary>
internal sealed class OrleansBridge : IOrleansBridge
{
    /// <summary>The ID under which Orleans' API knows an attempt.</summary>
    public static Guid GuidOf(TransactionId id)
    {
        Span<long> parts = [id.Coordinator, (id.Number << 16) | (ushort)id.Attempt];
        return new Guid(MemoryMarshal.AsBytes(parts));
    }

    public static TransactionInfo InfoOf(TransactionContext transaction)
    {
        var startedAt = new DateTime(transaction.Id.StartedAt, DateTimeKind.Utc);
        return new TransactionInfo(GuidOf(transaction.Id), startedAt, startedAt, transaction.IsReadOnly);
    }

    /// <summary>Returns the failure of a transaction that a resource of Orleans' engine has joined, or null.</summary>
    public static NotSupportedException? FindForeign(TransactionInfo info) => info.Participants.Count == 0 ? null : new(
        $"{info.Participants.Keys.First()} belongs to Orleans' own engine, and cannot commit with Cluster's. "
            + "Every silo must call UseClusterTransactions(). Write a resource of your own as an ITransactionParticipant.");

    public bool? TryJoin(IInvokable request, TransactionContext transaction)
    {
        if (request is not TransactionRequestBase call)
            return null;
        if (call.TransactionOption == TransactionOption.NotAllowed)
            throw new NotSupportedException($"{call.GetInterfaceName()}.{call.GetMethodName()} cannot be called within a transaction.");
        if (call.IsAmbientTransactionSuppressed || !TransactionalCalls.Includes(call))
            return false;

        // In RunAsync, Orleans knows no transaction. It passes this one on for a method that merely supports transactions.
        if (OrleansContext.GetTransactionInfo() is null)
            (call.TransactionOption, call.TransactionInfo) = (TransactionOption.Supported, InfoOf(transaction));
        return true;
    }

    public bool IsJoined(IInvokable request) => request is TransactionRequestBase { TransactionInfo: not null };

    public Exception? FindFailure(Response response) => (response is TransactionResponse outer ? outer.InnerResponse : response).Exception;

    public Response Enlist(Response response, Enlistments enlistments, string silo) => response is TransactionResponse outer
        ? TransactionResponse.Create(
            EnlistedResponse.Wrap(outer.InnerResponse, enlistments, silo, showsException: true), outer.TransactionInfo!)
        : EnlistedResponse.Wrap(response, enlistments, silo);

    public EnlistedResponse? Inspect(Response response, TransactionScope scope)
    {
        // A silo without this package wraps the two the other way round.
        if ((response is EnlistedResponse outer ? outer.Inner : response) is not TransactionResponse { TransactionInfo: { } info } inner)
            return response as EnlistedResponse;

        // In a transaction of its own API, Orleans collects both and tells the agent.
        if (!scope.Context.NeedsAttribute && FindForeign(info) is { } foreign)
            scope.Refuse("a call used a state of Orleans' own engine", foreign);
        else if (!scope.Context.NeedsAttribute && !info.TryToCommit)
            JoiningClient.RefuseCommit(scope);
        return response as EnlistedResponse ?? inner.InnerResponse as EnlistedResponse;
    }

    public bool IsState(ParameterInfo parameter) => parameter.IsDefined(typeof(TransactionalStateAttribute), inherit: false);
}
