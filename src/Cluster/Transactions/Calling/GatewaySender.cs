using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Calling;

/// <summary>Requests to participants, with the route for their responses.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.RoutedCalls")]
internal sealed record RoutedCalls([property: Id(0)] string Route, [property: Id(1)] ParticipantCall[] Calls)
{
    /// <summary>The timeout for the silo's acknowledgment over a link.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1);
}

/// <summary>Sends a client's requests into the cluster through one gateway. Coordinators resend lost requests.</summary>
internal sealed class GatewaySender
{
    private static readonly OutboxLimits Limits = new(MaxInFlight: 2, ItemsPerMessage: 512, Kept: 64 * 512);

    private readonly Outbox<ParticipantCall> _outbox;

    public GatewaySender(ITransactionGateway gateway, Lazy<string> route, LinkRoute link, ILogger logger)
    {
        _outbox = new Outbox<ParticipantCall>(Limits, Departure.AfterPass, SendAsync, (calls, failure) =>
        {
            Silo = null;
            logger.CallsLost(failure, calls.Length);
        });

        async Task SendAsync(ParticipantCall[] calls) => Silo = await link
            .AskAsync(LinkKind.ParticipantRequests, new RoutedCalls(route.Value, calls), RoutedCalls.CallTimeout, sent =>
                gateway.DeliverAsync(sent.Route, sent.Calls)).ConfigureAwait(false);
    }

    /// <summary>The silo that acknowledged the last message; null after a failure.</summary>
    public string? Silo { get; private set; }

    public void Send(ParticipantCall call) => _outbox.Add(call);
}
