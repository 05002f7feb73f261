namespace Cluster.Simulation.Registers;

/// <summary>A fault planted in the protocol's host, to verify that the checkers detect it.</summary>
internal enum PlantedFault
{
    None,

    /// <summary>A silo that lost its disk votes as if it still had its data.</summary>
    VotesWhileEmpty,

    /// <summary>A reader returns what it found without making sure that a quorum holds it.</summary>
    SkipsWriteBack,

    /// <summary>Replicas serve proposers of earlier configurations.</summary>
    AcceptsOldEpochs,

    /// <summary>Replicas respond before their state is durable.</summary>
    AnswersBeforeSync,

    /// <summary>A joining replica votes before it has caught up.</summary>
    VotesBeforeCaughtUp,

    /// <summary>A bounded read ignores its version bound.</summary>
    IgnoresVersionBound,

    /// <summary>An operator that finds no configuration record starts over if the silos that have responded so far are empty.</summary>
    FoundsWithWhoAnswers,

    /// <summary>A restarted replica votes immediately with whatever is on its disk.</summary>
    TrustsItsDisk,

    /// <summary>A restarted replica does not compare its log with the position in the store.</summary>
    IgnoresMark,

    /// <summary>A restarted replica does not treat a truncated log tail as possible data loss.</summary>
    IgnoresCutTail,

    /// <summary>A leader that changes nothing takes another proposer's open proposal as a confirmation of its value.</summary>
    ConfirmsOverOpenProposal,

    /// <summary>A leader proposes on the value that it remembers as if it had just read it.</summary>
    LeadsUnguarded,

    /// <summary>A replica accepts a proposal that no quorum has prepared, although it holds an open one.</summary>
    AcceptsUnprepared,

    /// <summary>A proposer's own replica accepts such a proposal before any other has.</summary>
    AcceptsOwnProposalFirst,

    /// <summary>A replica votes in a client's read although it holds an open proposal.</summary>
    VotesOverOpenProposal,
}
