using System.Runtime.CompilerServices;
using Cluster.Transactions.Running;

namespace Cluster;

/// <summary>The rule for all slices: in a transaction, a call that changes something joins it or throws. See decision 124.</summary>
internal static class AmbientTransaction
{
    /// <summary>The first statement of each public method that makes a change and cannot join a transaction.</summary>
    /// <exception cref="InvalidOperationException">The caller is in a transaction.</exception>
    public static void ThrowIfInside(string type, [CallerMemberName] string method = "") => Refuse($"{type}.{method}");

    /// <inheritdoc cref="ThrowIfInside" path="/exception"/>
    public static void Refuse(string call)
    {
        if (TransactionScope.FindActive() is { } scope)
        {
            throw Refusal(
                call,
                scope,
                "an abort would not undo it, and a retry would repeat it",
                "Call it after the transaction, or in the handler of a message from tx.Send");
        }
    }

    public static InvalidOperationException Refusal(string call, TransactionScope scope, string cause, string remedy) => new(
        $"{call} can't take part in transaction {scope.Context.Id.Name}: {cause}. {remedy}. "
        + "To run it independently of the transaction, put it in 'using (ClusterTransaction.Suppress())'.");
}
