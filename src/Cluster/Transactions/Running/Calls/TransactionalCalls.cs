using System.Collections.Concurrent;
using Cluster.Client;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>Determines which calls join the current transaction: those to user grains. Results are cached by request type.</summary>
internal static class TransactionalCalls
{
    private static readonly ConcurrentDictionary<Type, bool> Known = new();

    public static bool Includes(IInvokable request) =>
        Known.TryGetValue(request.GetType(), out var known) ? known : Known.GetOrAdd(request.GetType(), _ => Inspect(request));

    private static bool Inspect(IInvokable request)
    {
        // A one-way call has no response, so the coordinator would never learn of its participants.
        if (request is RequestBase { Options: var options } && (options & InvokeMethodOptions.OneWay) != 0)
            return false;
        if (OrleansTransactions.Includes(request))
            return true;
        var assembly = request.GetInterfaceType()?.Assembly.GetName().Name;
        return assembly is not null && !OwnCalls.Includes(request) && !assembly.StartsWith("Orleans.", StringComparison.Ordinal);
    }
}
