using Cluster.Silo.Sagas.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>A silo that hosts saga activations.</summary>
internal sealed class SiloProcess(SagaWorld world, SimulatedNode node) : ISimulatedProcess
{
    private readonly Dictionary<int, SagaActivation> _sagas = [];
    private readonly List<SagaActivation> _former = [];

    /// <summary>Activates a saga here, unless it is active and not fenced.</summary>
    public void Activate(int saga)
    {
        if ((_sagas.TryGetValue(saga, out var active) && !active.HasStopped) || !world.Exists(saga))
            return;
        if (active is not null)
            _former.Add(active);
        _sagas[saga] = new SagaActivation(world, node, world.Sagas[saga]);
        _sagas[saga].Begin();
    }

    public bool Drives(int saga) => _sagas.TryGetValue(saga, out var active) && !active.HasStopped;

    public void Operate(int saga) => _sagas.GetValueOrDefault(saga)?.Operate();

    /// <summary>Returns the saga's activation on this silo, creating it if necessary.</summary>
    public SagaActivation Call(int saga)
    {
        Activate(saga);
        return _sagas[saga];
    }

    public void Receive(SimulatedNode from, object message)
    {
        if (message is SagaRequest request)
        {
            var receiver = request.Message.Saga + (request.Purpose == MessagePurpose.ReportToParent ? -1 : 1);
            world.Sagas[receiver].WasStarted |= request.Purpose == MessagePurpose.StartChild;
            if (!world.Exists(receiver))
                throw new SimulationFailedException($"saga {receiver} was canceled before it was started");

            Call(receiver).Receive(request, () => world.World.Network.Send(node, from, new MessageReply(request.Message)));
            return;
        }

        foreach (var activation in _sagas.Values.Concat(_former).ToArray())
            activation.Receive(message);
    }
}
