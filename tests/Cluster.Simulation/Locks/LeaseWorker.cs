using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>A lease call, and on its way back also the answer.</summary>
internal sealed record LeaseMessage(SimulatedNode Client, LeaseCall Call, TimeSpan SentAt, LeaseAnswer? Answer = null);

/// <summary>A caller without a session. It acquires a lease, renews it for a while, and then releases or abandons it.</summary>
internal sealed class LeaseWorker(SimulatedNode node, LockWorld world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(150);

    private LeaseCall? _call;
    private LockMode _mode;
    private Promise _promise = new();

    private SeededRandom Random => world.World.Random;

    public void Step()
    {
        if (world.World.Now >= world.Scenario.Trouble)
            return;

        if (_call is null || Random.Chance(0.01))
        {
            var terms = Random.Pick(world.Terms.Where(terms => terms.Mode != LockMode.Upgradeable).ToList());
            var duration = Random.Between(world.Times.Lease / 2, world.Times.Lease * 3);
            _call = new(terms.Name, $"{Random.NextGuid()}") { Terms = terms, Duration = duration, Wait = Interval * Random.Next(4) };
            (_mode, _promise) = (terms.Mode, new());
        }
        else if (_call.Token != 0 && Random.Chance(0.1))
        {
            world.Holders.Ended(_promise);
            _call = _call with { IsRelease = true };
        }

        world.World.Network.Send(node, world.Directory.Locate(node), new LeaseMessage(node, _call, node.Clock.Now));
        node.After(Interval, Step);
    }

    public void Receive(LeaseMessage message)
    {
        if (message.Call != _call)
            return;

        var (answer, promise, now) = (message.Answer!, _promise, node.Clock.Now);
        var until = world.Times.HeldUntil(message.SentAt, now, answer.Duration);
        if (answer.Outcome == LeaseOutcome.Absent)
        {
            if (_call is { Token: not 0, IsRelease: false } && now < promise.Until && !world.Holders.WasBroken(_call.Name, _call.Token))
                throw new SimulationFailedException($"{node} lost its lease of {_call.Name} before it expired");

            _call = null;
        }
        else if (answer.Outcome == LeaseOutcome.Held && until > now)
        {
            promise.Until = until > promise.Until ? until : promise.Until;
            _call = _call with { Terms = null, Token = answer.Token };
            world.Holders.Granted(promise, _call.Name, _mode, answer.Token, node, () => promise.Until, message.Call.Token != 0);
            world.Leases++;
        }
    }

    private sealed class Promise
    {
        public TimeSpan Until { get; set; }

        public override string ToString() => "a lease";
    }
}
