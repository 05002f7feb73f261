using Cluster.Client;
using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;

namespace Cluster.Registers.Calling;

/// <summary>
/// A client process's connection to all registers. It has several routes, through different silos where possible, so that an operation lost
/// on one route can be recovered through another. A busy client also opens a link to each home that no route reaches.
/// </summary>
internal sealed class RegisterClient
{
    private const int RouteCount = 8;
    private const int FirstLimit = 512;

    /// <summary>More operations in flight gain nothing, and outlive the silos' garbage collections.</summary>
    private const int MaxLimit = 2048;

    private readonly Guid _id = Guid.NewGuid();
    private readonly GatewayRoute[] _routes;
    private readonly DirectRoutes<GatewayRoute>? _direct;
    private readonly DistantReads? _distant;
    private readonly string?[] _homes = new string?[RegisterShards.Count];
    private readonly TimeProvider _time;
    private readonly UnresponsiveSilos _silent;
    private readonly ILocalRegisters? _local;
    private readonly Admission _admission;
    private readonly long _began;
    private long _ops;

    /// <param name="gateways">Returns the gateway for each route.</param>
    /// <param name="time">The clock.</param>
    /// <param name="options">How long an operation may take.</param>
    /// <param name="local">The replicas of this process, if it is a silo.</param>
    /// <param name="links">The links of this process, if it has any.</param>
    public RegisterClient(
        Func<int, IRegisterGateway> gateways, TimeProvider time, RegistersClientOptions options, ILocalRegisters? local,
        Links? links = null)
    {
        (_local, _admission) = (local, new Admission(FirstLimit, MaxLimit, options.Timeout, time));
        (_time, _silent, Timeout, _began) = (time, new UnresponsiveSilos(time), options.Timeout, time.GetTimestamp());
        _routes = [.. Enumerable.Range(0, RouteCount).Select(index => new GatewayRoute(this, index, gateways(index), links))];

        // A silo's own gateway is in its process, and forwarding from there costs no further hop.
        if (local is null)
        {
            _direct = new(silo => _routes[Random.Shared.Next(RouteCount)].Toward(silo, links));
            _distant = new(AskForVote, time);
        }
    }

    /// <summary>How long an operation may take.</summary>
    public TimeSpan Timeout { get; }

    private TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Runs an operation. The reply is never <see cref="RegisterReplyKind.Pending"/>.</summary>
    /// <param name="op">The operation.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="isNewWork">Whether the operation waits for its turn. Leases and the steps of started work go ahead.</param>
    public Task<RegisterReply> ExecuteAsync(RegisterOp op, CancellationToken cancellationToken, bool isNewWork = false)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return RegisterTelemetry.IsObserved
            ? RegisterTelemetry.ObserveAsync(op, () => SendAsync(op, isNewWork, cancellationToken))
            : SendAsync(op, isNewWork, cancellationToken);
    }

    /// <summary>Runs several operations, batched by silo.</summary>
    public async Task<RegisterReply[]> ExecuteAsync(
        IReadOnlyList<RegisterOp> ops, CancellationToken cancellationToken, bool isNewWork = false)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var calls = ops.Select(op => TryAdmit(op, isNewWork)).ToList();
        foreach (var index in calls.OfType<RegisterCall>().GroupBy(call => RouteTo(call.Op.Shard)))
            index.Key.Sender.Send([.. index]);
        var replies = calls.Zip(ops, (call, op) => call?.Reply ?? SendInTurnAsync(op, cancellationToken));
        if (RegisterTelemetry.IsObserved)
            replies = replies.Zip(ops, (reply, op) => RegisterTelemetry.ObserveAsync(op, () => reply));
        return await Task.WhenAll(replies).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private Task<RegisterReply> SendAsync(RegisterOp op, bool isNewWork, CancellationToken cancellationToken)
    {
        if (_local?.TryExecute(op) is { } reply)
            return reply.IsCompleted ? reply : reply.WaitAsync(cancellationToken);
        if (TryAdmit(op, isNewWork) is not { } call)
            return SendInTurnAsync(op, cancellationToken);
        RouteTo(op.Shard).Sender.Send(call);
        return (_distant?.ReplyTo(call) ?? call.Reply).WaitAsync(cancellationToken);
    }

    private Task<RegisterReply>? AskForVote(string? silo, RegisterOp read)
    {
        if ((silo is null ? RouteTo(read.Shard) : FindRoute(silo)) is not { } route)
            return null;
        var call = new RegisterCall(read with { Id = NextId(), IsVote = true }, Now + read.Timeout);
        route.Sender.Send(call);
        return call.Reply;
    }

    /// <summary>Returns null if the operation must wait. The platform's own registers belong to work that has started.</summary>
    private RegisterCall? TryAdmit(RegisterOp op, bool isNewWork)
    {
        if (!isNewWork || ReservedNames.Has(op.Name))
            return new RegisterCall(op, Now + op.Timeout);
        return _admission.TryEnter() ? new RegisterCall(op, Now + op.Timeout).Admitted(_admission) : null;
    }

    private Task<RegisterReply> SendInTurnAsync(RegisterOp op, CancellationToken cancellationToken)
    {
        var call = new WaitingCall(this, op, cancellationToken);
        _admission.Enqueue(call, op.Timeout);
        return call.Reply.WaitAsync(cancellationToken);
    }

    public RegisterOpId NextId() => new(_id, Interlocked.Increment(ref _ops));

    /// <summary>
    /// Returns the route to the shard's home, as learned from responses. All shards of a home use the same route, so that their operations
    /// share messages.
    /// </summary>
    private GatewayRoute RouteTo(int shard)
    {
        if (Volatile.Read(ref _homes[shard]) is { } home && FindRoute(home) is { } toHome)
            return toHome;

        for (var index = 0; index < RouteCount; index++)
        {
            var route = _routes[(shard + index) % RouteCount];
            if (IsOpen(route))
                return route;
        }

        return _routes[shard % RouteCount];
    }

    private GatewayRoute? FindRoute(string silo)
    {
        var hasWay = false;
        foreach (var route in _routes)
        {
            if (route.Silo == silo && IsOpen(route))
                return route;
            hasWay |= route.Silo == silo;
        }

        if (hasWay)
            return null;
        return _direct?.Find(silo) is { } direct && IsOpen(direct) ? direct : null;
    }

    private bool IsOpen(GatewayRoute route)
    {
        if (!route.IsCutOff)
            return !_silent.IsAvoided(route.Label);
        route.Probe();
        return false;
    }

    private void OnResponse(GatewayRoute route, IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply)
    {
        _silent.RecordResponse(route.Label);

        // Set IsCutOff before Silo: TryLeave treats a route that has a silo and is not cut off as usable.
        var hasChanged = route.IsCutOff != reply.IsCutOff;
        route.IsCutOff = reply.IsCutOff;
        route.Silo = reply.Silo;
        _silent.RecordResponse(reply.Silo);
        if (hasChanged)
            NoteCut(reply);
        foreach (var op in ops)
            Volatile.Write(ref _homes[op.Shard], reply.Silo);
        foreach (var (shard, home) in reply.Homes)
            Volatile.Write(ref _homes[shard], home);
    }

    /// <summary>Records that a silo has lost or regained its majority. Probes unused routes, which may lead to it too.</summary>
    private void NoteCut(RegisterBatchReply reply)
    {
        foreach (var route in _routes)
        {
            if (route.Silo == reply.Silo)
                route.IsCutOff = reply.IsCutOff;
            else if (route.Silo is null)
                route.Probe();
        }
    }

    /// <summary>
    /// Retries a read on another route. For any other operation, polls other silos and then the original one, until one knows the outcome
    /// or the deadline passes.
    /// </summary>
    private void Detour(GatewayRoute failed, RegisterCall call)
    {
        var left = call.Deadline - Now;
        if (left <= TimeSpan.Zero)
        {
            call.EndUnanswered();
            return;
        }

        var next = _routes.Skip(failed.Index + 1).Concat(_routes).FirstOrDefault(route => route != failed && IsOpen(route), failed);
        if (call.Op.IsRead)
        {
            call.Shorten(left);
            next.Sender.Send(call);
        }
        else
        {
            next.Sender.Collect([call]);
        }
    }

    private sealed class WaitingCall(RegisterClient client, RegisterOp op, CancellationToken cancellationToken)
        : RegisterCall(op, client.Now + op.Timeout), IWaitingCall
    {
        public bool TryStart()
        {
            if (cancellationToken.IsCancellationRequested)
                return false;
            Shorten(Deadline - client.Now);
            client.RouteTo(Op.Shard).Sender.Send(Admitted(client._admission));
            return true;
        }

        public void Expire() => End(RegisterReply.NotAdmitted);
    }

    private sealed class GatewayRoute : IRegisterRoute
    {
        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
        private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

        /// <summary>A response normally takes tens of milliseconds. After this timeout, the client tries other silos too.</summary>
        private readonly AdaptiveTimeout _answerTimeout = new(TimeSpan.FromSeconds(1));

        private readonly RegisterClient _client;
        private readonly IRegisterGateway _gateway;
        private readonly LinkRoute _link;
        private readonly string _label;
        private readonly string? _target;
        private long _probeAt;

        public GatewayRoute(RegisterClient client, int index, IRegisterGateway gateway, Links? links, string? target = null)
        {
            (_client, _gateway, _label, Index) = (client, gateway, $"way {index}", index);
            Silo = _target = target;
            _link = new LinkRoute(links, target is null ? gateway.OfferLinkAsync : () => gateway.FindLinkAsync(target));
            Sender = new RegisterSender(this);
        }

        public int Index { get; }

        public RegisterSender Sender { get; }

        /// <summary>The silo that answered last.</summary>
        public string? Silo { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        /// <summary>Whether that silo reported that it cannot reach a majority.</summary>
        public bool IsCutOff { get; set; }

        public TimeSpan Now => _client.Now;

        public object? Destination => Silo;

        public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left) =>
            _link.AskAsync(LinkKind.RegisterOperations, ops, _answerTimeout.Within(left), sent => _gateway.ExecuteAsync(sent)
                .WaitAsync(_answerTimeout.Within(left), _client._time));

        public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left) =>
            _link.AskAsync(LinkKind.RegisterOutcomes, ops, _answerTimeout.Within(left), sent =>
                (_target is null ? _gateway.CollectAsync(sent) : _gateway.CollectFromAsync(_target, sent))
                    .WaitAsync(_answerTimeout.Within(left), _client._time));

        /// <summary>Creates a route that has a link to another silo, and falls back to this route's gateway.</summary>
        public (GatewayRoute, LinkRoute) Toward(string silo, Links? links)
        {
            var route = new GatewayRoute(_client, Index, _gateway, links, silo);
            return (route, route._link);
        }

        public void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply)
        {
            _answerTimeout.RecordResponse();
            _client.OnResponse(this, ops, reply);
        }

        /// <summary>The name of this route's silo if known, or else the name of the route.</summary>
        public string Label => _target ?? Silo ?? _label;

        // The next route may fail immediately too. The delay keeps the retries from spinning.
        public void OnNoResponse(RegisterCall call, Exception failure)
        {
            _answerTimeout.RecordTimeout();
            _client._silent.RecordTimeout(Label);
            _ = Task.Delay(Pause, _client._time).ContinueWith(_ => _client.Detour(this, call), TaskScheduler.Default);
        }

        /// <summary>Probes the name and state of the route's silo with an empty batch, which risks no operation. Rate-limited.</summary>
        public void Probe()
        {
            var (at, now) = (Volatile.Read(ref _probeAt), Now);
            if (now.Ticks >= at && Interlocked.CompareExchange(ref _probeAt, (now + ProbeInterval).Ticks, at) == at)
                Task.Run(async () => OnResponse([], await ExecuteAsync([], ProbeInterval).ConfigureAwait(false))).Ignore();
        }

        /// <summary>
        /// Leaves a silo without a majority if another silo has one. A write cannot move: it ends as if that silo had died.
        /// </summary>
        public bool TryLeave(RegisterCall call)
        {
            if (!IsCutOff || !Array.Exists(_client._routes, IsAlternative))
                return false;
            if (call.Op.IsRead)
                _client.Detour(this, call);
            else
                call.EndUnanswered();
            return true;

            bool IsAlternative(GatewayRoute route) => route.Silo is { } silo && silo != Silo && _client.IsOpen(route);
        }

        public void OnUnknownOperation(RegisterCall call)
        {
            if (call.Op.IsRead)
                _client.Detour(this, call);
            else if (call.Deadline <= Now)
                call.EndUnanswered();
            else if (call.SentBy != Sender)
                call.SentBy!.Collect([call]); // the silo may only have stalled, and it alone knows the outcome
            else if (call.MayHaveBeenOvertaken(Destination))
                _ = Task.Delay(call.Pause, _client._time).ContinueWith(_ => Sender.Collect([call]), TaskScheduler.Default);
            else
                call.EndUnanswered();
        }
    }
}
