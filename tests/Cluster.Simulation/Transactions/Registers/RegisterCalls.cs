using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>Sends a client's calls to register homes. A write that times out has an unknown outcome.</summary>
internal sealed class RegisterCalls(IPromiseWorld world, SimulatedNode node)
{
    private readonly Dictionary<long, Action<RegisterAnswerMessage>> _pending = [];

    public void Receive(RegisterAnswerMessage answer)
    {
        if (_pending.Remove(answer.Id, out var then))
            then(answer);
    }

    /// <summary>Calls a register's home. The callback runs at most once.</summary>
    public void Call(RegisterCallMessage call, Action<RegisterAnswerMessage> then)
    {
        if (world.CrashesAt(node, call.Kind.ToString()))
            return;
        var numbered = call with { Id = world.NextOwner() };
        _pending.Add(numbered.Id, then);
        world.World.Network.Send(node, world.HomeOf(call.Register), numbered);
        node.After(world.CallTimeout, () =>
        {
            if (_pending.Remove(numbered.Id))
            {
                then(new RegisterAnswerMessage(
                    numbered.Id, call.Kind == RegisterCallKind.Read ? RegisterAnswer.Failed : RegisterAnswer.Unknown, Carstamp.Zero, null));
            }
        });
    }

    /// <summary>Sends a transaction's pending register requests, and passes the responses back to it.</summary>
    public void Ask(RegisterWork work, TransactionId transaction, Action answered)
    {
        foreach (var request in work.TakeRequests())
        {
            var call = new RegisterCallMessage(0, request.Register, request.Kind switch
            {
                RegisterRequestKind.Promise => RegisterCallKind.Promise,
                RegisterRequestKind.Check => RegisterCallKind.Read,
                _ => RegisterCallKind.Settle,
            })
            {
                Value = request.Value,
                Expected = request.Expected?.ToCarstamp(),
                Promise = transaction.ToPromise(),
                IsKept = request.IsCommitted,
            };
            Call(call, answer =>
            {
                work.Receive(request, answer.Answer, answer.Version.ToVersion());
                answered();
            });
        }
    }
}
