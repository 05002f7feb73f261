using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Client;

/// <summary>Gives calls to Cluster's own grains their <c>CallTimeout</c>. Orleans' <c>ResponseTimeout</c> is the application's.</summary>
internal sealed class OwnCalls(TimeSpan callTimeout, TimeSpan responseTimeout) : IOutgoingGrainCallFilter
{
    private static readonly ConcurrentDictionary<Type, bool> Known = new();

    public static bool Includes(IInvokable request) => Known.GetOrAdd(
        request.GetType(), static (_, call) => call.GetInterfaceType()?.Assembly.GetName().Name is "Cluster" or "Cluster.Silo", request);

    /// <summary>Observes the failure of a call that nobody waits for any more.</summary>
    public static void Forget(Task call) => _ = call.ContinueWith(
        static ended => _ = ended.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>How long a call may take. Orleans ends any call at its own time-out, so no deadline can be later than that.</summary>
    public TimeSpan DeadlineOf(IInvokable request) =>
        request.GetDefaultResponseTimeout() ?? (callTimeout < responseTimeout && Includes(request) ? callTimeout : responseTimeout);

    /// <summary>Ends a call at its deadline as Orleans would: with <see cref="TimeoutException"/>, and not under a debugger.</summary>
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
