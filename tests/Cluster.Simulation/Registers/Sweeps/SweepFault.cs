namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>A mistake that is put into the host around a sweep, to see that the checks find it.</summary>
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

    /// <summary>A proposer that finds the floor takes it for proof that its change was not chosen.</summary>
    TrustsAnyFloor,

    /// <summary>Weaker values are left out of transfers.</summary>
    SkipsWeakValues,

    /// <summary>Late messages, hints and comparisons are merged even below the floor.</summary>
    MergesBelowFloor,

    /// <summary>Weaker writes are made over what the replica holds, even below the origin.</summary>
    WritesBelowOrigin,
}
