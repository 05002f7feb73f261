using Cluster.Silo.Registers.Promises;
using Cluster.Transactions.Protocol;
using static Cluster.Simulation.Transactions.Anomalies;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>A fault planted in register transactions, to verify that the checker detects it.</summary>
internal sealed record RegisterTransactionFault
{
    public static RegisterTransactionFault None { get; } = new();

    public PromiseRules Promises { get; init; } = PromiseRules.Standard;

    public RegisterWorkRules Work { get; init; } = RegisterWorkRules.Standard;

    /// <summary>Whether a recorded decision is immutable.</summary>
    public bool DecisionsStay { get; init; } = true;

    /// <summary>Whether a decision is kept until all of its promises are settled.</summary>
    public bool RemembersUntilSettled { get; init; } = true;

    /// <summary>The faults by name, each with its symptom.</summary>
    public static IReadOnlyDictionary<string, (RegisterTransactionFault Fault, string Symptom)> All { get; } =
        new Dictionary<string, (RegisterTransactionFault, string)>
        {
            ["plain writes pass over promises"] = (new() { Promises = new HastyWrites() }, ReadSkew),
            ["plain reads show what was there before the promise"] = (new() { Promises = new HastyReads() }, StaleRead),
            ["a promise takes the place of another's"] = (new() { Promises = new HastyPromises() }, WriteCycle),
            ["a promise is broken without a decision"] = (new() { Promises = new BreaksAlone() }, WriteCycle),
            ["a read rests on a decision without having ended the promise"] = (new() { Promises = new AnswersUnsettled() }, PromiseLeft),
            ["a promise is ended without a look whether it still stands"] = (new() { Promises = new SettlesBlindly() }, AbortedRead),
            ["what was read is not looked at again"] = (new() { Work = new Unchecked() }, WriteSkew),
            ["what was read is looked at before all promises stand"] = (new() { Work = new ChecksEarly() }, WriteSkew),
            ["one promise is not waited for"] = (new() { Work = new OnePromiseLess() }, WriteCycle),
            ["a promise of which nothing is known counts"] = (new() { Work = new Hopeful() }, WriteCycle),
            ["a decision can be changed"] = (new() { DecisionsStay = false }, WriteCycle),
            ["a decision is forgotten while promises stand"] = (new() { RemembersUntilSettled = false }, WriteCycle),
        };

    private sealed class HastyWrites : PromiseRules
    {
        public override bool WritesWait => false;
    }

    private sealed class HastyReads : PromiseRules
    {
        public override bool ReadsWait => false;
    }

    private sealed class HastyPromises : PromiseRules
    {
        public override bool PromisesWait => false;
    }

    private sealed class BreaksAlone : PromiseRules
    {
        public override bool DecidesBeforeItBreaks => false;
    }

    private sealed class AnswersUnsettled : PromiseRules
    {
        public override bool SettlesBeforeItAnswers => false;
    }

    private sealed class SettlesBlindly : PromiseRules
    {
        public override bool LooksBeforeItSettles => false;
    }

    private sealed class Unchecked : RegisterWorkRules
    {
        public override bool Checks => false;
    }

    private sealed class ChecksEarly : RegisterWorkRules
    {
        public override bool PromisesBeforeItChecks => false;
    }

    private sealed class OnePromiseLess : RegisterWorkRules
    {
        public override int PromisesNotWaitedFor => 1;
    }

    private sealed class Hopeful : RegisterWorkRules
    {
        public override bool TreatsUnknownAsFailed => false;
    }
}
