using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Receives clients' messages on the silo that they are connected to.</summary>
/// <remarks>Idle workers are kept: Orleans would otherwise scan for them twice a second, for each route of each client.</remarks>
[StatelessWorker(1, removeIdleWorkers: false), Reentrant]
[GrainType("registergateway")]
internal sealed class RegisterGateway(RegisterDispatcher dispatcher, ReplicaHosts hosts, Links links)
    : Grain, IRegisterGateway, IIncomingGrainCallFilter
{
    /// <summary>The prefix that Orleans gives the ID of a silo's in-process client.</summary>
    private const string HostedClientPrefix = "hosted-";

    // Run off the grain's scheduler, because operations outlive both this call and the grain.
    public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops) => Task.Run(() => dispatcher.ExecuteAsync(ops, isHome: false));

    public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops) => Task.Run(() => dispatcher.CollectAsync(ops, isHome: false));

    public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult(links.Offer);

    public Task<LinkOffer?> FindLinkAsync(string silo) => hosts.FindUncut(silo)?.OfferLinkAsync() ?? Task.FromResult<LinkOffer?>(null);

    public async Task<RegisterBatchReply> CollectFromAsync(string silo, RegisterOpKey[] ops)
    {
        if (hosts.FindUncut(silo) is not { } host || hosts.IsUnreachable(silo))
            return await CollectAsync(ops);
        var there = await host.CollectAsync(ops);
        if (Array.TrueForAll(there.Replies, IsKnown))
            return there;

        // An operation that was queued when the link ended has come through this gateway instead.
        var here = await CollectAsync(ops);
        return there with { Replies = [.. there.Replies.Zip(here.Replies, (theirs, own) => IsKnown(theirs) ? theirs : own)] };

        static bool IsKnown(RegisterReply reply) => reply.Kind != RegisterReplyKind.NotKnown;
    }

    /// <summary>Rejects clients' changes to registers that only silos may change. The client library also checks this itself.</summary>
    public async Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.Request.GetArgumentCount() != 1 || context.Request.GetArgument(0) is not RegisterOp[] ops
            || !Array.Exists(ops, IsRefused) || !IsFromOutside(context.SourceId))
        {
            await context.Invoke();
            return;
        }

        context.Request.SetArgument(0, Array.FindAll(ops, op => !IsRefused(op)));
        await context.Invoke();
        var reply = (RegisterBatchReply)context.Result!;
        var others = new Queue<RegisterReply>(reply.Replies);
        context.Result = reply with { Replies = Array.ConvertAll(ops, op => IsRefused(op) ? Refusal(op) : others.Dequeue()) };

        static RegisterReply Refusal(RegisterOp op) => RegisterReply.Denied($"Only silos may change the register '{op.Name}'.");
    }

    public static bool IsRefused(RegisterOp op) => !op.IsRead && ReservedNames.IsOfSilos(op.Name);

    private static bool IsFromOutside(GrainId? caller) =>
        caller is { } id && id.IsClient() && !id.Key.ToString()!.StartsWith(HostedClientPrefix, StringComparison.Ordinal);
}
