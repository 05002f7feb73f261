using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>The route from the silo that a client is connected to, to the home that runs the client's operations.</summary>
internal sealed class ForwardRoute : IRegisterRoute
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// A response normally takes tens of milliseconds. A silo that times out is avoided long before membership declares it dead.
    /// </summary>
    private readonly AdaptiveTimeout _answerTimeout = new(TimeSpan.FromMilliseconds(700));

    private readonly RegisterDispatcher _dispatcher;
    private readonly ReplicaHosts _hosts;
    private readonly RegisterHomes _homes;
    private readonly string _silo;

    public ForwardRoute(RegisterDispatcher dispatcher, ReplicaHosts hosts, RegisterHomes homes, string silo)
    {
        (_dispatcher, _hosts, _homes, _silo) = (dispatcher, hosts, homes, silo);
        Sender = new RegisterSender(this);
    }

    public RegisterSender Sender { get; }

    public TimeSpan Now => _dispatcher.Now;

    /// <summary>The host of one incarnation of the silo.</summary>
    public object? Destination => _hosts.FindUncut(_silo);

    public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left) =>
        Host().ExecuteAsync(ops).WaitAsync(_answerTimeout.Within(left), _dispatcher.Time);

    public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left) =>
        Host().CollectAsync(ops).WaitAsync(_answerTimeout.Within(left), _dispatcher.Time);

    public void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply)
    {
        _answerTimeout.RecordResponse();
        _homes.RecordResponse(_silo);
    }

    /// <summary>
    /// Retries a read at the next home. Only the unresponsive silo knows the outcome of any other operation, so it is polled for as long as
    /// it may recover.
    /// </summary>
    public void OnNoResponse(RegisterCall call, Exception failure)
    {
        _answerTimeout.RecordTimeout();
        _homes.RecordTimeout(_silo);
        _dispatcher.InvalidateHomes();
        if (call.SentBy is null)
            call.End(RegisterReply.NotKnown);
        else if (call.Op.IsRead)
            _dispatcher.Reroute(call);
        else if (_hosts.Find(_silo) is null || _hosts.IsUnreachable(_silo) || failure is SiloUnavailableException)
            _ = EndAsync(call);
        else if (call.Deadline <= _dispatcher.Now)
            call.End(new RegisterReply(RegisterReplyKind.NoQuorumUnknown));
        else
            _ = Task.Delay(Pause, _dispatcher.Time).ContinueWith(_ => Sender.Collect([call]), TaskScheduler.Default);
    }

    /// <summary>A call that only polls for an outcome was sent by another route, whose silo may still know it.</summary>
    public void OnUnknownOperation(RegisterCall call)
    {
        if (call.SentBy is null)
            call.End(RegisterReply.NotKnown);
        else if (call.Deadline > _dispatcher.Now && call.MayHaveBeenOvertaken(Destination))
            _ = Task.Delay(call.Pause, _dispatcher.Time).ContinueWith(_ => Sender.Collect([call]), TaskScheduler.Default);
        else
            call.EndUnanswered();
    }

    /// <summary>Fails a call whose outcome is unknown. A read determines whether the home failed or this silo has no quorum.</summary>
    private async Task EndAsync(RegisterCall call)
    {
        if (await _dispatcher.HasQuorumAsync(call.Op, call.Deadline))
            call.EndUnanswered();
        else
            call.End(new RegisterReply(RegisterReplyKind.NoQuorumUnknown));
    }

    private IReplicaHost Host() => _hosts.Find(_silo) ?? throw new SiloUnavailableException($"{_silo} is not a member of the cluster now.");
}
