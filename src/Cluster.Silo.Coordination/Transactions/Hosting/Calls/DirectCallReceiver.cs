using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Configuration;
using Orleans.Serialization.Invocation;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Hands the grain calls that clients send over links to Orleans, which schedules them and runs the incoming call filters. A refused call
/// has not run, and its client sends it through a gateway. Under access rules, programs get no links. Thread-safe.
/// </summary>
internal sealed class DirectCallReceiver(
    Links links, CallSender sender, IGrainFactory grains, IOptions<SiloMessagingOptions> messaging, ILogger<DirectCallReceiver> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>Responses that are ready together leave in one write.</summary>
    private readonly Outbox<Call> _ended = new(
        Departure.AfterQueuedWork,
        calls => Array.ForEach(calls, call => call.SetResult(Encode(links, call.Response))),
        (calls, failure) => Array.ForEach(calls, call => call.TrySetException(failure)));

    public void Participate(ISiloLifecycle lifecycle) => links.Handle<byte[], byte[]>(LinkKind.GrainCalls, (_, bytes) => Receive(bytes));

    private static byte[] Encode(Links links, Response response)
    {
        try
        {
            var bytes = links.Encode(response);
            return bytes.Length <= DirectCall.MaxResponseBytes ? bytes.ToArray() : [];
        }
#pragma warning disable CA1031 // Passed to the caller, as Orleans does with a response that it cannot serialize.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return links.Encode(Response.FromException(failure)).ToArray();
        }
    }

    private Task<byte[]>? Receive(byte[] bytes)
    {
        if (links.Offer is null || !sender.IsInstalled || Decode(bytes) is not var (call, grain))
            return null;
        var mayTimeOutEarly = call.Timeout > (call.Request.GetDefaultResponseTimeout() ?? messaging.Value.ResponseTimeout);
        if (mayTimeOutEarly || call.Target.IsSystemTarget() || !TransactionalCalls.Includes(call.Request))
            return null;

        RequestContextExtensions.Import(call.Context);
        RequestContext.Set(TransactionContext.Key, call.Transaction);
        var running = new Call(_ended);
        sender.SendByOrleans(grain, running, call.Request, (InvokeMethodOptions)call.Options);
        return running.Task;
    }

    private (DirectCall Call, GrainReference Grain)? Decode(byte[] bytes)
    {
        try
        {
            var call = links.Decode<DirectCall>(bytes);
            return (call, (GrainReference)grains.GetGrain(call.Target, call.Interface));
        }
#pragma warning disable CA1031 // This silo may lack the types. If the grain's silo lacks them too, Orleans reports it to the caller.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            logger.DirectCallRefused(failure);
            return null;
        }
    }

    private sealed class Call(Outbox<Call> ended) : TaskCompletionSource<byte[]>, IResponseCompletionSource
    {
        public Response Response { get; private set; } = Response.Completed;

        public void Complete(Response value)
        {
            Response = value;
            ended.Add(this);
        }

        public void Complete() => ended.Add(this);
    }
}
