using System.Runtime.ExceptionServices;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Cluster.Transactions.Calling;

/// <summary>
/// Sends a process's requests to participants and receives their responses. A silo delivers directly to local participants and uses grain
/// calls for others. A client has several gateways, and prefers the one on the participant's silo. Thread-safe.
/// </summary>
internal sealed class ParticipantMessenger : ITransactionPeer
{
    private const int GatewayCount = 8;
    private static readonly TimeSpan DeathPollTimeout = TimeSpan.FromSeconds(1);

    private readonly IGrainFactory _grains;
    private readonly ILocalParticipants? _local;
    private readonly Links? _links;
    private readonly Outbox<ParticipantAnswer> _received;
    private readonly Lazy<string> _route;
    private readonly Lazy<ITransactionGateway[]> _gateways;
    private readonly Lazy<GatewaySender[]> _senders;
    private readonly DirectRoutes<GatewaySender> _direct;
    private readonly Task?[] _deathPolls = new Task?[GatewayCount];
    private int _next;

    public ParticipantMessenger(IGrainFactory grains, ILocalParticipants? local, Links? links, ILogger logger)
    {
        (_grains, _local, _links) = (grains, local, links);

        // In a silo, a response can trigger the user code of declared transactions.
        _received = new Outbox<ParticipantAnswer>(local is null ? Departure.AfterPass : Departure.OnPool, Deliver, (answers, failure) =>
            logger.WorkFailed(failure, answers.Length));
        links?.Handle<ParticipantAnswer[]>(LinkKind.ParticipantAnswers, (_, answers) => Receive(answers));

        // Orleans cannot create an observer reference in a grain context. The lock session has the same workaround.
        _route = new Lazy<string>(() => Task.Factory.StartNew(
            () => grains.CreateObjectReference<ITransactionPeer>(this).GetGrainId().ToString(),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).GetAwaiter().GetResult());

        // GetGrain fails until the client connects, which can take long: a dashboard waits for its cluster. It can also fail after the
        // client has lost its silos, so the references are cached.
        _gateways = new Lazy<ITransactionGateway[]>(
            () => [.. Enumerable.Range(0, GatewayCount).Select(index => grains.GetGrain<ITransactionGateway>(index))],
            LazyThreadSafetyMode.PublicationOnly);
        _senders = new Lazy<GatewaySender[]>(
            () => [.. _gateways.Value.Select(gateway => new GatewaySender(gateway, _route, new(links, gateway.OfferLinkAsync), logger))],
            LazyThreadSafetyMode.PublicationOnly);
        _direct = new(silo =>
        {
            var gateway = _gateways.Value[Random.Shared.Next(GatewayCount)];
            var link = new LinkRoute(links, () => gateway.FindLinkAsync(silo));
            return (new GatewaySender(gateway, _route, link, logger), link);
        });
    }

    /// <summary>Receives responses for this process's coordinators.</summary>
    public Action<ParticipantReply>? OnReply { get; set; }

    /// <summary>Returns whether an attempt coordinated by this process is still running its code.</summary>
    public Func<TransactionId, bool>? IsRunning { get; set; }

    /// <summary>Receives the results of this process's declared transactions.</summary>
    public Action<DeclaredAnswer[]>? OnDeclaredResults { get; set; }

    /// <summary>Consumes the responses for this process's sequencers and returns the rest.</summary>
    public Func<IReadOnlyList<ParticipantAnswer>, IReadOnlyList<ParticipantAnswer>>? DispatchToSequencers { get; set; }

    /// <summary>The address at which this process receives responses.</summary>
    public string Route => _route.Value;

    /// <summary>The route, for components that are created before the process is connected.</summary>
    public Lazy<string> LazyRoute => _route;

    /// <summary>
    /// Resolves the gateway references when a transaction begins, so that a failure reaches its caller. The later polling for dead silos
    /// runs on a timer, which has no caller to report to.
    /// </summary>
    public void ResolveGateways() => _ = _gateways.Value;

    /// <summary>Sends a request, which may be lost.</summary>
    /// <param name="participant">The recipient.</param>
    /// <param name="silo">The recipient's last known silo, if any.</param>
    /// <param name="request">The request.</param>
    /// <param name="asker">The sending participant; null for a coordinator.</param>
    public void Send(string participant, string? silo, ParticipantRequest request, string? asker = null) =>
        Send(silo, ParticipantCall.Of(participant, request, asker));

    /// <summary>Sends a request, which may be lost. The silo is the participant's last known one, if any.</summary>
    public void Send(string? silo, ParticipantCall call)
    {
        if (_local is null)
            SenderTo(silo).Send(call);
        else if (!_local.TryDeliver(Route, call))
            SendToGrain(Route, call);
    }

    /// <summary>Forwards a request to its grain, which Orleans locates.</summary>
    public void SendToGrain(string route, ParticipantCall call)
    {
        HostWork.Queue(
            (Grains: _grains, Route: route, Call: call),
            static sending =>
                sending.Grains.GetGrain(GrainId.Parse(sending.Call.Participant, null)).AsReference<ITransactionParticipantExtension>()
                .DeliverAsync(sending.Route, [sending.Call]).Ignore());
    }

    /// <summary>Lists the prepared, undecided transactions of at least this age that the reachable silos know.</summary>
    public async Task<UndecidedTransaction[]> UndecidedAsync(TimeSpan age)
    {
        var answers = await Task.WhenAll(_gateways.Value.Select(AskAsync)).ConfigureAwait(false);
        if (answers.All(answer => answer.Failure is not null))
            ExceptionDispatchInfo.Throw(answers[0].Failure!);
        return [.. answers.SelectMany(answer => answer.Undecided).Distinct().OrderBy(undecided => undecided.StartedAt)];

        async Task<(UndecidedTransaction[] Undecided, Exception? Failure)> AskAsync(ITransactionGateway gateway)
        {
            try
            {
                return (await gateway.UndecidedAsync(age).ConfigureAwait(false), null);
            }
            catch (Exception failure) when (IsUnanswered(failure))
            {
                // The silo may have just died. Other silos have replicas of the same records.
                return ([], failure);
            }
        }
    }

    /// <summary>
    /// Asks each gateway how long ago it learned of a silo's death, and ignores gateways that do not respond. Call
    /// <see cref="ResolveGateways"/> first. Not thread-safe.
    /// </summary>
    /// <param name="onDeath">Called for each gateway that reports a death.</param>
    public void PollSiloDeaths(Action<TimeSpan> onDeath)
    {
        for (var index = 0; index < GatewayCount; index++)
        {
            // Allow one pending request per gateway. Its timeout keeps a dead silo from blocking further polls.
            if (_deathPolls[index] is not { IsCompleted: false })
                _deathPolls[index] = AskAsync(_gateways.Value[index]);
        }

        async Task AskAsync(ITransactionGateway gateway)
        {
            try
            {
                if (await gateway.SinceDeathAsync().WaitAsync(DeathPollTimeout).ConfigureAwait(false) is { } since)
                    onDeath(since);
            }
            catch (Exception failure) when (IsUnanswered(failure))
            {
                // The next poll follows soon, and may reach another silo.
            }
        }
    }

    public Task ReceiveAsync(ParticipantAnswer[] answers)
    {
        Pass.Together(answers, Deliver, isFree: false);
        return Task.CompletedTask;
    }

    public Task<bool[]> AreRunningAsync(TransactionId[] attempts) =>
        Task.FromResult(Array.ConvertAll(attempts, attempt => IsRunning?.Invoke(attempt) == true));

    public Task AnswerAsync(DeclaredAnswer[] answers)
    {
        OnDeclaredResults?.Invoke(answers);
        return Task.CompletedTask;
    }

    public Task DeliverAsync(string route, ParticipantCall[] calls)
    {
        Pass.Together(calls, said => Deliver(route, said), isFree: false);
        return Task.CompletedTask;
    }

    /// <summary>Delivers requests to local participants, and forwards the others to their grains.</summary>
    public void Deliver(string route, ParticipantCall[] calls)
    {
        foreach (var call in calls)
        {
            if (_local?.TryDeliver(route, call) != true)
                SendToGrain(route, call);
        }
    }

    public Task<LinkOffer?> OfferLinkAsync() => Task.FromResult(_links?.Offer);

    /// <summary>Queues responses for delivery after the current pass.</summary>
    public void Receive(params ReadOnlySpan<ParticipantAnswer> answers) => _received.Add(answers);

    private void Deliver(ParticipantAnswer[] answers)
    {
        foreach (var answer in DispatchToSequencers?.Invoke(answers) ?? answers)
        {
            if (answer.Asker is { } asker)
                _local?.Receive(asker, answer);
            else if (answer.Refusal is null)
                OnReply?.Invoke(answer.ToReply());
        }
    }

    /// <summary>Whether the gateway's silo may be gone. Orleans can also report a lost call as canceled.</summary>
    private static bool IsUnanswered(Exception failure) =>
        failure is ClusterException or OrleansException or TimeoutException or OperationCanceledException;

    private GatewaySender SenderTo(string? silo)
    {
        if (silo is not null)
        {
            GatewaySender? unknown = null;
            foreach (var sender in _senders.Value)
            {
                if (sender.Silo == silo)
                    return sender;
                if (sender.Silo is null)
                    unknown ??= sender;
            }

            if ((unknown ?? _direct.Find(silo)) is { } other)
                return other;
        }

        return _senders.Value[(uint)Interlocked.Increment(ref _next) % GatewayCount];
    }
}
