using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Protocol;
using static Cluster.Simulation.Transactions.Anomalies;

namespace Cluster.Simulation.Transactions;

/// <summary>A fault planted in the transaction protocol, to verify that the checkers detect it.</summary>
internal sealed record TransactionFault
{
    public static TransactionFault None { get; } = new();

    public ParticipantRules Participant { get; init; } = ParticipantRules.Standard;

    public CoordinatorRules Coordinator { get; init; } = CoordinatorRules.Standard;

    public DeclaredRules Declared { get; init; } = DeclaredRules.Standard;

    /// <summary>Transforms the record that an activation loads at startup.</summary>
    public Func<ParticipantRecord, ParticipantRecord> Load { get; init; } = record => record;

    /// <summary>Whether writes of the record fail when another activation has taken over.</summary>
    public bool ChecksStamps { get; init; } = true;

    /// <summary>Whether a recorded decision is immutable.</summary>
    public bool DecisionsStay { get; init; } = true;

    /// <summary>Whether the grains are asked to prepare only when all registers have promised.</summary>
    public bool WaitsForRegisters { get; init; } = true;

    /// <summary>Whether all of a transaction's writes are discarded if one of its calls threw after writing.</summary>
    public bool DropsWhatFailed { get; init; } = true;

    /// <summary>Whether the run has no injected faults, and timeouts too long to end a transaction.</summary>
    public bool IsCalm { get; init; }

    /// <summary>Whether the run always has sequencers, which borrow items as early as possible.</summary>
    public bool Borrows { get; init; }

    /// <summary>The faults by name, each with its symptom.</summary>
    public static IReadOnlyDictionary<string, (TransactionFault Fault, string Symptom)> All { get; } =
        new Dictionary<string, (TransactionFault, string)>
        {
            ["a vote leaves before the promise is durable"] = (With(new Hasty(request => request is not PrepareRequest)), WrongTotal),
            ["reads are confirmed without a look at the register"] =
                (With(new Hasty(request => request is not ValidateRequest)), DivergentReads),
            ["a commit is reported before it is durable"] =
                (With(new Hasty(request => request is not (InquiryRequest or CommitRequest))), DivergentReads),
            ["a writer says that it has applied what is not durable"] = (With(new NotifiesEarly()), WrongTotal),
            ["a commit is forgotten before it is durable"] = (With(new ForgetsEarly()), WrongTotal),
            ["a commit is forgotten that its coordinator may ask about"] = (With(new ForgetsUnasked()), AbortedRead),
            ["what others have promised counts before the own promise binds"] = (With(new CountsUnbound()), WriteCycle),
            ["a promise of who knows all writers is taken for the decision"] = (With(new CountsAlone()), WrongTotal),
            ["a promise does not show what it is going to write"] = (With(new HidesPromises()), WrongTotal),
            ["who saw an undecided promise does not wait for it"] = (With(new WaitsForNothing()), WrongTotal),
            ["an inquiry is answered and the session goes on"] = (With(new InquiryWithoutEnd()), WrongTotal),
            ["commits are forgotten at once"] = (With(new ForgetsCommits()), WrongTotal),
            ["a participant in doubt gives up alone"] = (With(new GivesUp()), WrongTotal),
            ["readers without locks don't look at promises"] = (With(new BlindToPromises()), WrongTotal),
            ["snapshots are confirmed without a look at the register"] =
                (With(new Hasty(request => request is not CheckRequest)), DivergentReads),
            ["no transaction is wounded"] = (With(new NoWounds()) with { IsCalm = true }, NoProgress),
            ["promises are lost in a restart"] = (new TransactionFault { Load = record => record with { Prepared = default } }, WrongTotal),
            ["remembered commits are lost in a restart"] =
                (new TransactionFault { Load = record => record with { Committed = default } }, WrongTotal),
            ["epochs are ignored"] = (new TransactionFault { ChecksStamps = false }, WrongTotal),
            ["a decision can be changed"] = (new TransactionFault { DecisionsStay = false }, WrongTotal),
            ["registers are not waited for"] = (new TransactionFault { WaitsForRegisters = false }, WriteSkew),
            ["what a failed call wrote is committed"] = (new TransactionFault { DropsWhatFailed = false }, AbortedRead),
            ["one vote is not waited for"] = (With(new OneVoteLess()), WriteCycle),
            ["readers are not asked before writers prepare"] = (With(new ReadersLast()), AbortedRead),
            ["the deadline aborts what others can commit"] = (With(new LateAbort()), AbortedRead),
            ["a declared transaction that is asked for again runs again"] =
                (new TransactionFault { Declared = new ForgetsResults() }, AppliedTwice),
            ["a late copy of a declared transaction runs again"] =
                (new TransactionFault { Declared = new BlindToLateCopies() }, AppliedTwice),
            ["a session that was dropped is known again"] = (new TransactionFault { Declared = new ReopensSessions() }, AppliedTwice),
            ["what a declared transaction wrote before it threw stays"] =
                (new TransactionFault { Declared = new KeepsFailures() }, AbortedRead),
            ["a batch is answered before it is committed"] = (new TransactionFault { Declared = new AnswersEarly() }, DivergentReads),
            ["a sequencer trusts its own list of borrowed items"] =
                (new TransactionFault { Borrows = true, Declared = new TrustsItsLoans() }, WrongTotal),
            ["a returned item stays at the home"] = (new TransactionFault { Borrows = true, Declared = new KeepsReturned() }, WrongTotal),
            ["a return is younger than who waits for it"] =
                (new TransactionFault { Borrows = true, IsCalm = true, Declared = new ReturnsYoung() }, NoProgress),
        };

    private static TransactionFault With(ParticipantRules rules) => new() { Participant = rules };

    private static TransactionFault With(CoordinatorRules rules) => new() { Coordinator = rules };

    private sealed class Hasty(Func<ParticipantRequest, bool> waits) : ParticipantRules
    {
        public override bool WaitsForSync(ParticipantRequest request) => waits(request);
    }

    private sealed class NotifiesEarly : ParticipantRules
    {
        public override bool NotifiesWhenDurable => false;
    }

    private sealed class CountsAlone : ParticipantRules
    {
        public override bool RequiresFullWriterList => false;
    }

    private sealed class CountsUnbound : ParticipantRules
    {
        public override bool CountsWhenBinding => false;
    }

    private sealed class ForgetsEarly : ParticipantRules
    {
        public override bool ForgetsWhenDurable => false;
    }

    private sealed class ForgetsUnasked : ParticipantRules
    {
        public override bool RemembersForCoordinator => false;
    }

    private sealed class HidesPromises : ParticipantRules
    {
        public override bool ShowsPromises => false;
    }

    private sealed class WaitsForNothing : ParticipantRules
    {
        public override bool WaitsForDependencies => false;
    }

    private sealed class InquiryWithoutEnd : ParticipantRules
    {
        public override bool InquiryEnds => false;
    }

    private sealed class ForgetsCommits : ParticipantRules
    {
        public override bool RemembersCommits => false;
    }

    private sealed class GivesUp : ParticipantRules
    {
        public override bool GivesUpInDoubt => true;
    }

    private sealed class BlindToPromises : ParticipantRules
    {
        public override bool ChecksPromises => false;
    }

    private sealed class NoWounds : ParticipantRules
    {
        public override bool Wounds(TransactionId waiting, LockOwner holder) => false;
    }

    private sealed class OneVoteLess : CoordinatorRules
    {
        public override bool HasEnoughVotes(int votes, int asked) => votes >= asked - 1;
    }

    private sealed class ReadersLast : CoordinatorRules
    {
        public override bool ValidatesFirst(DecisionRule rule) => false;
    }

    private sealed class LateAbort : CoordinatorRules
    {
        public override bool MayAbortWhilePreparing(DecisionRule rule) => true;
    }

    private sealed class ForgetsResults : DeclaredRules
    {
        public override bool RemembersResults => false;
    }

    private sealed class BlindToLateCopies : DeclaredRules
    {
        public override bool IgnoresLateDuplicates => false;
    }

    private sealed class ReopensSessions : DeclaredRules
    {
        public override bool RefusesUnknownSessions => false;
    }

    private sealed class KeepsFailures : DeclaredRules
    {
        public override bool UndoesFailures => false;
    }

    private sealed class TrustsItsLoans : DeclaredRules
    {
        public override bool ChecksLoans => false;
    }

    private sealed class KeepsReturned : DeclaredRules
    {
        public override bool ForgetsReturned => false;
    }

    private sealed class ReturnsYoung : DeclaredRules
    {
        public override bool ReturnsInheritAge => false;
    }

    private sealed class AnswersEarly : DeclaredRules
    {
        public override bool AnswersWhenCommitted => false;
    }
}
