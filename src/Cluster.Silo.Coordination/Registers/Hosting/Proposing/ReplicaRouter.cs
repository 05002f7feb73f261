using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Cluster.Messaging;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Routes proposers' requests to local and remote replicas, and delivers the responses.</summary>
internal sealed class ReplicaRouter(ReplicaHosts hosts, ReplicaStorage storage, ReplicaRanks ranks, ILogger<ReplicaRouter> logger)
{
    public static readonly OutboxLimits Limits = new(MaxInFlight: 4, ItemsPerMessage: 1024, BytesPerMessage: 2 << 20, Kept: 16 * 1024);

    /// <summary>Reads have separate batchers, so that they do not queue after requests that wait for a disk.</summary>
    private readonly ConcurrentDictionary<(string Silo, bool Reads), Outbox<OutgoingCall>> _outboxes = new();

    /// <summary>Sends requests, and any follow-up requests that their responses trigger.</summary>
    public void Send(List<OutgoingCall> calls)
    {
        if (calls.Count == 0)
            return;
        var groups = new List<List<OutgoingCall>>();
        foreach (var call in calls)
        {
            var index = 0;
            while (index < groups.Count && (groups[index][0].Call.Replica != call.Call.Replica || groups[index][0].IsRead != call.IsRead))
                index++;
            if (index == groups.Count)
                groups.Add(new List<OutgoingCall>((calls.Count + 1) / 2));
            groups[index].Add(call);
        }

        foreach (var group in groups)
        {
            if (group[0].Call.Replica != hosts.Local)
                OutboxTo((group[0].Call.Replica, group[0].IsRead)).Add(CollectionsMarshal.AsSpan(group));
        }

        foreach (var group in groups)
        {
            if (group[0].Call.Replica == hosts.Local)
                _ = HandleHereAsync(group);
        }
    }

    /// <summary>Sends the requests that were held back for batching. Call periodically.</summary>
    public void Flush()
    {
        foreach (var outbox in _outboxes.Values)
            outbox.Flush();
    }

    private Outbox<OutgoingCall> OutboxTo((string Silo, bool Reads) key) =>
        _outboxes.GetOrAdd(key, static (added, router) => router.NewOutbox(added.Silo), this);

    private Outbox<OutgoingCall> NewOutbox(string silo) =>
        new(Limits, Departure.AtOnce, calls => CarryAsync(silo, calls), (calls, failure) => logger.CallsLost(failure, calls.Length, silo))
        {
            SizeOf = call => call.Bytes,
            CanWait = call => call.CanWait,
        };

    /// <summary>Sends requests to another silo in one message. The proposers resend lost requests.</summary>
    private async Task CarryAsync(string silo, OutgoingCall[] calls)
    {
        if (hosts.TryHandle(silo, ReplicaMessages.Encode(Array.ConvertAll(calls, call => call.ToReplica))) is { } answers)
            Deliver(silo, calls, ReplicaMessages.DecodeResponses(await answers.ConfigureAwait(false)));
    }

    private void Deliver(string silo, IReadOnlyList<OutgoingCall> calls, ReplicaResponse?[] responses)
    {
        ranks.RecordResponse(silo);
        var further = new List<OutgoingCall>();
        Pass.Together(further, outgoing =>
        {
            for (var index = 0; index < calls.Count; index++)
            {
                if (responses[index] is { } response)
                    calls[index].Register.Receive(silo, calls[index].Call.Attempt, response, outgoing);
            }
        }, isFree: false);
        Send(further);
    }

    private async Task HandleHereAsync(List<OutgoingCall> calls)
    {
        try
        {
            var responses = await storage.Replicas.HandleAsync(
                calls.ConvertAll(call => call.ToReplica), (shard, failure) => logger.Throttled().ReplicaFailed(failure, shard))
                .ConfigureAwait(false);
            Deliver(hosts.Local, calls, responses);
        }
        catch (Exception failure)
        {
            logger.Throttled().ReplicaFailed(failure, calls[0].Register.Shard);
        }
    }
}
