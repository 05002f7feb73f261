using Cluster.Locks;
using Cluster.Locks.Protocol;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Locks;

/// <summary>Checks FIFO order as clients observe it: once a waiter has its queue position, later requests cannot overtake it.</summary>
internal sealed class OrderOfGrants
{
    private readonly List<Wait> _waits = [];

    private sealed class Wait
    {
        public required Claim Claim { get; init; }

        public required TimeSpan AskedAt { get; init; }

        /// <summary>
        /// When the waiter last received a queue position, or the maximum value if it has none. A waiter whose lease expired counts from
        /// its new position.
        /// </summary>
        public TimeSpan QueuedAt { get; set; } = TimeSpan.MaxValue;

        public long Token { get; set; }
    }

    public void Asked(Claim claim, TimeSpan at)
    {
        if (claim.Terms.Mode == LockMode.Exclusive)
            _waits.Add(new Wait { Claim = claim, AskedAt = at });
    }

    public void RecordQueued(Claim claim, TimeSpan at)
    {
        if (_waits.Find(w => w.Claim == claim) is { } wait)
            wait.QueuedAt = claim.Ticket == 0 ? TimeSpan.MaxValue : at;
    }

    public void Granted(Claim claim)
    {
        if (_waits.Find(w => w.Claim == claim) is not { } wait)
            return;
        wait.Token = claim.Token;
        if (claim.Ticket == 0)
            wait.QueuedAt = TimeSpan.MaxValue; // Its position expired with its lease, and it was then granted without queuing.
    }

    public void Check()
    {
        foreach (var name in _waits.Where(w => w.Token != 0).GroupBy(w => w.Claim.Terms.Name))
        {
            var earlier = name.Where(w => w.QueuedAt != TimeSpan.MaxValue).OrderBy(w => w.QueuedAt).ToArray();
            var next = 0;
            var last = default(Wait);
            foreach (var later in name.OrderBy(w => w.AskedAt))
            {
                for (; next < earlier.Length && earlier[next].QueuedAt < later.AskedAt; next++)
                {
                    if (last is null || earlier[next].Token > last.Token)
                        last = earlier[next];
                }

                if (last?.Token > later.Token)
                {
                    throw new SimulationFailedException(
                        $"{name.Key}: {later.Claim}, asked for at {later.AskedAt}, was granted before {last.Claim}, which "
                        + $"waited since {last.QueuedAt}");
                }
            }
        }
    }
}
