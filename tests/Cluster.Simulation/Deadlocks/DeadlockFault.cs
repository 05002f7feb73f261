namespace Cluster.Simulation.Deadlocks;

/// <summary>A fault planted in deadlock detection.</summary>
internal enum DeadlockFault
{
    None,

    /// <summary>The detector trusts a single scan.</summary>
    LooksOnce,

    /// <summary>The detector does not ask clients to confirm their claims.</summary>
    AsksNoClient,

    /// <summary>The detector does not ask coordinators whether their transactions are still running.</summary>
    AsksNoCoordinator,

    /// <summary>The detector assumes that a caller still waits for a transaction that has ended.</summary>
    WaitsForWhatIsOver,

    /// <summary>Scans omit transactions that wait for items.</summary>
    SeesNoItems,

    /// <summary>Participants do not notify the detector when a transaction starts to wait.</summary>
    DropsItemNotifications,

    /// <summary>A transaction does not report which lock owner waits for it.</summary>
    KnowsNoCaller,

    /// <summary>Every lock waiter in a cycle becomes a victim.</summary>
    RefusesAll,
}
