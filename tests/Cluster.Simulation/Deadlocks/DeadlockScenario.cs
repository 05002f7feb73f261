using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Deadlocks;

/// <summary>The settings of a deadlock simulation.</summary>
internal sealed record DeadlockScenario
{
    public NetworkFaults Network { get; init; } = new() { MaxDelay = TimeSpan.FromMilliseconds(8) };

    /// <summary>The maximum time that a deadlock may last.</summary>
    public TimeSpan FoundWithin { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(20);

    public DeadlockFault Fault { get; init; }

    /// <summary>Delays messages for as long as a process pause, so that scans are stale and responses miss their deadline.</summary>
    public static DeadlockScenario Late { get; } = new()
    {
        Network =
            new NetworkFaults { MaxDelay = TimeSpan.FromMilliseconds(40), LongDelays = 0.2, LongDelay = TimeSpan.FromMilliseconds(900) },
        FoundWithin = TimeSpan.MaxValue,
    };
}
