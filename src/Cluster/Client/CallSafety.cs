using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization.Invocation;

namespace Cluster.Client;

/// <summary>Determines which calls can be retried. Each grain method has its own request type, so results are cached by type.</summary>
internal static class CallSafety
{
    private static readonly ConcurrentDictionary<Type, bool> Known = new();

    public static bool IsIdempotent(IInvokable request) =>
        Known.TryGetValue(request.GetType(), out var known)
            ? known
            : Known.GetOrAdd(request.GetType(), request.GetMethod()?.IsDefined(typeof(IdempotentAttribute), inherit: true) ?? false);
}
