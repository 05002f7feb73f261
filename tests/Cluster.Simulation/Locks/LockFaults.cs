namespace Cluster.Simulation.Locks;

/// <summary>The faults that a lock simulation can inject.</summary>
[Flags]
internal enum LockFaults
{
    None = 0,
    SiloCrash = 1,
    SiloPause = 2,
    ClientCrash = 4,
    ClientPause = 8,
    Partition = 16,

    /// <summary>A second activation of the shard starts while the first is still running.</summary>
    DoubleActivation = 32,

    /// <summary>The shard moves gracefully, as in a scale-down.</summary>
    HandOver = 64,

    /// <summary>An operator forcibly releases a lock.</summary>
    Break = 128,

    /// <summary>Some storage requests fail, and some failed writes still take effect.</summary>
    Storage = 256,

    All = 511,
}
