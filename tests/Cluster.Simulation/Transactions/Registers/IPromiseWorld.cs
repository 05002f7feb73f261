using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Promises;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>The simulation services that register homes and clients depend on.</summary>
internal interface IPromiseWorld
{
    World World { get; }

    /// <summary>The underlying registers, which are linearizable and never lose data.</summary>
    SimulatedStore Store { get; }

    PromiseRules PromiseRules { get; }

    /// <summary>How long a promise may stay undecided before a blocked operation aborts it.</summary>
    TimeSpan MaxWait { get; }

    /// <summary>How long a client waits for an answer.</summary>
    TimeSpan CallTimeout { get; }

    long NextOwner();

    void Count(string what);

    /// <summary>Randomly crashes the node before the given step. Returns true if it crashed.</summary>
    bool CrashesAt(SimulatedNode node, string step);

    /// <summary>Looks up a register's home. The result may vary, because any silo can serve the call.</summary>
    SimulatedNode HomeOf(string register);

    /// <summary>Records a decision unless one exists. The callback gets the decision in effect, or null if it is unknown.</summary>
    void Decide(SimulatedNode node, RegisterPromise promise, bool isCommitted, Action<bool?> tell);
}
