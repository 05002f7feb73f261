using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;

namespace Cluster.Silo.Registers.Drills;

/// <summary>A route to one specific silo, so that a drill sees what that silo's clients see.</summary>
internal sealed class SiloRoute : IRegisterRoute
{
    private readonly IReplicaHost _host;
    private readonly Func<TimeSpan> _now;

    public SiloRoute(IReplicaHost host, Func<TimeSpan> now)
    {
        (_host, _now) = (host, now);
        Sender = new RegisterSender(this);
    }

    public RegisterSender Sender { get; }

    public object? Destination => _host;

    public TimeSpan Now => _now();

    public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops, TimeSpan left) => _host.EnterAsync(ops);

    public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops, TimeSpan left) => _host.CollectAsync(ops);

    public void OnResponse(IReadOnlyList<RegisterOp> ops, RegisterBatchReply reply)
    {
    }

    public void OnNoResponse(RegisterCall call, Exception failure) => call.EndUnanswered();

    public void OnUnknownOperation(RegisterCall call) => call.EndUnanswered();
}
