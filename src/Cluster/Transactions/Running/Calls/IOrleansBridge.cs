using System.Reflection;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>Lets the call filters carry transactions through methods with Orleans' <c>[Transaction]</c>. A package implements it.</summary>
internal interface IOrleansBridge
{
    /// <summary>Prepares a call that is made in a transaction, and returns whether it joins. Null for a method without attribute.</summary>
    /// <exception cref="NotSupportedException">The method must not be called in a transaction.</exception>
    bool? TryJoin(IInvokable request, TransactionContext transaction);

    /// <summary>Whether the request carries Orleans' record of a transaction.</summary>
    bool IsJoined(IInvokable request);

    /// <summary>Returns the exception that the response to a joined request hides, or null.</summary>
    Exception? FindFailure(Response response);

    /// <summary>Adds enlistments to the response to a joined request, in a place where they do not disturb Orleans.</summary>
    Response Enlist(Response response, Enlistments enlistments, string silo);

    /// <summary>Finds the enlistments in a response, and keeps the scope from committing if the response forbids it.</summary>
    EnlistedResponse? Inspect(Response response, TransactionScope scope);

    /// <summary>Whether a parameter of a grain's constructor is a transactional state of Orleans' API.</summary>
    bool IsState(ParameterInfo parameter);
}
