using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Client;

/// <summary>Applies <c>CallTimeout</c> to Cluster's own calls, leaving Orleans' <c>ResponseTimeout</c> to the application.</summary>
internal sealed class OwnCalls(TimeSpan callTimeout, TimeSpan responseTimeout) : IOutgoingGrainCallFilter
{
    private static readonly ConcurrentDictionary<Type, bool> Known = new();

    public static bool Includes(IInvokable request) =>
        Known.GetOrAdd(request.GetType(), static (_, call) => OwnAssemblies.Includes(call.GetInterfaceType()?.Assembly), request);

    /// <summary>Observes the exception of a call that is no longer awaited.</summary>
    public static void Forget(Task call) => _ = call.ContinueWith(
        static ended => _ = ended.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>The time limit of a call. It cannot exceed Orleans' response timeout, which applies to every call.</summary>
    public TimeSpan DeadlineOf(IInvokable request)
    {
        if (request.GetDefaultResponseTimeout() is { } declared)
            return declared;

        return callTimeout < responseTimeout && Includes(request) ? callTimeout : responseTimeout;
    }

    /// <summary>Throws <see cref="TimeoutException"/> at the deadline unless a debugger is attached, as Orleans does.</summary>
    public Task Invoke(IOutgoingGrainCallContext context)
    {
        var call = context.Invoke();
        return !call.IsCompleted
            && callTimeout < responseTimeout
            && context.Request is RequestBase request
            && request.GetDefaultResponseTimeout() is null
            && (request.Options & InvokeMethodOptions.OneWay) == 0
            && Includes(request)
            && !Debugger.IsAttached
            ? WaitAsync(context, call)
            : call;
    }

    private async Task WaitAsync(IOutgoingGrainCallContext context, Task call)
    {
        await call.WaitAsync(callTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompleted)
        {
            Forget(call);
            throw new TimeoutException(
                $"{context.InterfaceName}.{context.MethodName} on {context.TargetId} got no answer within {callTimeout} (CallTimeout).");
        }

        await call.ConfigureAwait(false);
    }
}
