using System.Collections.Concurrent;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Running;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Sends this silo's transaction requests and responses to other processes. Messages may be lost, in which case the requester retries.
/// Thread-safe.
/// </summary>
internal sealed class PeerSender : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The peer cache is cleared at this size, so that processes that have exited do not accumulate.</summary>
    private const int MaxPeers = 1024;

    private readonly ConcurrentDictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private readonly Outbox<(string Route, ParticipantAnswer Answer)> _answers;
    private readonly Outbox<(string Route, ParticipantCall Call)> _calls;
    private readonly IGrainFactory _grains;
    private readonly Lazy<TransactionRunner> _runner;
    private readonly Links _links;
    private readonly string _silo;
    private readonly IClusterMembershipService _membership;
    private readonly SiloCalls<ITransactionWatch> _silos;

    public PeerSender(
        IGrainFactory grains, Lazy<TransactionRunner> runner, Links links, ILocalSiloDetails silo, IClusterMembershipService membership,
        SiloCalls<ITransactionWatch> silos, ILogger<PeerSender> logger)
    {
        (_membership, _silos) = (membership, silos);
        (_grains, _runner, _links, _silo) = (grains, runner, links, silo.Name);
        _answers = new(Departure.AfterPass, SendAnswers, (answers, failure) => logger.WorkFailed(failure, answers.Length));
        _calls = new(Departure.AfterPass, SendCalls, (calls, failure) => logger.WorkFailed(failure, calls.Length));
    }

    private ParticipantMessenger Here => _runner.Value.Messenger;

    public void Participate(ISiloLifecycle lifecycle) => _links.Handle<RoutedCalls, string>(LinkKind.ParticipantRequests, (link, calls) =>
    {
        if (_links.Offer is null)
            return null;
        PeerAt(calls.Route).Back = link;
        Here.Deliver(calls.Route, calls.Calls);
        return Task.FromResult(_silo);
    });

    public void Send(Address to, ParticipantAnswer answer)
    {
        if (to.Route == Here.Route)
            Here.Receive(answer);
        else
            _answers.Add((to.Route, answer));
    }

    /// <summary>Sends a request to the participant's last known process. Pass null if that is unknown.</summary>
    public void Send(string? to, ParticipantCall call) => _calls.Add((to ?? Here.Route, call));

    /// <summary>Returns the grain observer of the process at a route.</summary>
    public ITransactionPeer ObserverAt(string route) => PeerAt(route).Observer;

    private void SendAnswers((string Route, ParticipantAnswer Answer)[] all)
    {
        foreach (var group in all.GroupBy(item => item.Route, item => item.Answer))
        {
            var (peer, answers) = (PeerAt(group.Key), group.ToArray());
            if (_links.TryNotify(peer.Back, LinkKind.ParticipantAnswers, answers))
                continue;
            (FindStopping(group.Key) is { } silo ? _silos.At(silo).ReceiveAsync(answers) : peer.Observer.ReceiveAsync(answers)).Ignore();
        }
    }

    /// <summary>A stopping silo still finishes the transactions that its grains have started. Its route contains its address.</summary>
    private SiloAddress? FindStopping(string route) => _membership.CurrentSnapshot.Members.Values
        .Where(member => member.Status is SiloStatus.ShuttingDown or SiloStatus.Stopping)
        .Select(member => member.SiloAddress)
        .FirstOrDefault(silo => route.Contains(silo.ToParsableString(), StringComparison.Ordinal));

    private void SendCalls((string Route, ParticipantCall Call)[] all)
    {
        foreach (var group in all.GroupBy(item => item.Route, item => item.Call))
        {
            if (group.Key == Here.Route)
                Here.Deliver(Here.Route, [.. group]);
            else
                PeerAt(group.Key).Send(new RoutedCalls(Here.Route, [.. group]));
        }
    }

    private Peer PeerAt(string route)
    {
        if (_peers.TryGetValue(route, out var peer))
            return peer;
        if (_peers.Count >= MaxPeers)
            _peers.Clear();
        return _peers.GetOrAdd(route, new Peer(_grains.GetGrain<ITransactionPeer>(GrainId.Parse(route, null)), _links));
    }

    private sealed class Peer(ITransactionPeer observer, Links links)
    {
        /// <summary>A link that carries no more requests may have stalled.</summary>
        private static readonly TimeSpan TrustedFor = TimeSpan.FromMilliseconds(250);

        private readonly LinkRoute _route = new(links, observer.OfferLinkAsync);
        private long _lastReceivedAt;

        public ITransactionPeer Observer => observer;

        /// <summary>The link on which the process recently sent a request, if any.</summary>
        public Link? Back
        {
            get => links.Time.GetElapsedTime(_lastReceivedAt) < TrustedFor ? field : null;
            set => (field, _lastReceivedAt) = (value, links.Time.GetTimestamp());
        }

        public void Send(RoutedCalls calls) => _route.AskAsync(LinkKind.ParticipantRequests, calls, RoutedCalls.CallTimeout, async sent =>
        {
            await observer.DeliverAsync(sent.Route, sent.Calls);
            return string.Empty;
        }).Ignore();
    }
}
