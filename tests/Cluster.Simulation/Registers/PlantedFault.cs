namespace Cluster.Simulation.Registers;

/// <summary>A mistake that is put into the host around the protocol, to see that the checkers find it.</summary>
internal enum PlantedFault
{
    None,

    /// <summary>A silo that lost its disk takes part as if it had everything.</summary>
    VotesWhileEmpty,

    /// <summary>A reader returns what it found without making sure that a quorum holds it.</summary>
    SkipsWriteBack,

    /// <summary>Replicas serve proposers of earlier configurations.</summary>
    AcceptsOldEpochs,

    /// <summary>Replicas answer before what they say is durable.</summary>
    AnswersBeforeSync,

    /// <summary>A joining replica votes before it has caught up.</summary>
    VotesBeforeCaughtUp,

    /// <summary>A read that may miss a few versions misses as many as there are.</summary>
    IgnoresVersionBound,

    /// <summary>Whoever finds no record of configurations begins anew when those silos that have answered hold nothing.</summary>
    FoundsWithWhoAnswers,

    /// <summary>A replica that is restarted votes at once with whatever its disk holds.</summary>
    TrustsItsDisk,

    /// <summary>A replica that is restarted does not compare its log with the position in the store.</summary>
    IgnoresMark,

    /// <summary>A replica that is restarted takes a cut tail for no sign of a loss.</summary>
    IgnoresCutTail,
}
