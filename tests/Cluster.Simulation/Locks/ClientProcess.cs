using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>A client process with one link to the shard, and workers that acquire, use and release locks.</summary>
internal sealed class ClientProcess : ISimulatedProcess
{
    private readonly SimulatedNode _node;
    private readonly LockWorld _world;
    private readonly List<LockWorker> _workers = [];
    private readonly LeaseWorker? _leases;
    private readonly int _number;
    private long _claims;
    private TimeSpan _armed = TimeSpan.MaxValue;

    public ClientProcess(SimulatedNode node, LockWorld world, int number)
    {
        _node = node;
        _world = world;
        _number = number;
        _leases = world.Scenario.HasLeases ? new(node, world) : null;
        Link = new LockLink(0, world.World.Random.NextGuid(), node.Name, node.Name, world.Times, world.Scenario.LinkSettings);
        for (var i = 0; i < world.Scenario.WorkersPerClient; i++)
            _workers.Add(new LockWorker(this, node, world));
    }

    public LockLink Link { get; }

    /// <summary>The client's ID in the history. It changes with each restart.</summary>
    public int Number => _number;

    public IReadOnlyList<LockWorker> Workers => _workers;

    public long NextClaim() => ++_claims;

    public void Begin()
    {
        foreach (var worker in _workers)
            worker.Think();
        _leases?.Step();
    }

    public void Receive(SimulatedNode from, object message)
    {
        if (message is LeaseMessage lease)
            _leases!.Receive(lease);
        else
            Do(now => Link.Receive((LockReply)message, now));
    }

    /// <summary>Runs an action on the link, sends its pending requests, and sets a timer for its next deadline.</summary>
    public void Do(Action<TimeSpan> action)
    {
        action(_node.Clock.Now);
        foreach (var worker in _workers)
            worker.Receive();
        while (Link.Take(_node.Clock.Now) is { } request)
            _world.World.Network.Send(_node, _world.Directory.Locate(_node), _world.Scenario.Leaving(request));
        Arm();
    }

    /// <summary>Stops all workers immediately and releases all claims.</summary>
    public void Finish() => Do(now =>
    {
        foreach (var worker in _workers)
            worker.Finish();
        foreach (var claim in Link.Claims.ToArray())
        {
            Link.Release(claim, lazily: false, now);
            _world.Holders.Ended(claim);
        }
    });

    private void Arm()
    {
        var due = Link.NextDeadline;
        if (due >= _armed)
            return;
        _armed = due;
        _node.After(due - _node.Clock.Now, () =>
        {
            if (_armed != due)
                return;
            _armed = TimeSpan.MaxValue;
            Do(Link.Tick);
        });
    }
}
