namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>A fault planted in the sweep's host, to verify that the checkers detect it.</summary>
internal enum SweepFault
{
    None,

    /// <summary>The floor is not written to the disk.</summary>
    ForgetsFloor,

    /// <summary>The members of a sweep catch up from a quorum, as in any other configuration.</summary>
    SweepsFromQuorum,

    /// <summary>A member removes registers as soon as it has caught up, before the sweep is activated.</summary>
    RemovesBeforeActivation,

    /// <summary>A replica that missed a sweep keeps the registers that its sources lack.</summary>
    KeepsWhatSourcesLack,

    /// <summary>Replicas serve proposers of earlier epochs, with their old leads.</summary>
    ServesOldEpochs,

    /// <summary>A proposer treats any floor as proof that its change was not chosen.</summary>
    TrustsAnyFloor,

    /// <summary>Weaker values are left out of transfers.</summary>
    SkipsWeakValues,

    /// <summary>Late messages, hints and comparisons are merged even below the floor.</summary>
    MergesBelowFloor,

    /// <summary>Weaker writes are based on the replica's version even if that is below the origin.</summary>
    WritesBelowOrigin,
}
