using Cluster.Silo.Transactions.Protocol;
using Cluster.Simulation.Engine;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions;

/// <summary>
/// Two-phase commit under faults. Checks strict serializability, atomicity, conserved totals, and that every transaction is decided after
/// the faults end. See <see cref="Seeds"/> for how to run more seeds.
/// </summary>
public sealed class TransactionSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 250;

    /// <summary>The steps before which a node may crash.</summary>
    private static readonly string[] Steps =
    [
        nameof(OperationRequest), nameof(ValidateRequest), nameof(PrepareRequest), nameof(CommitRequest), nameof(AbortRequest),
        nameof(SetDecisionEffect),
        nameof(OutcomeEffect), nameof(OperationReply), nameof(VoteReply), nameof(AppliedReply), nameof(InquiryReply), nameof(AskEffect),
        nameof(NotifyEffect), nameof(SyncEffect), nameof(AbortDecisionEffect),
        "sequencer's OperationRequest", "sequencer's PrepareRequest", "sequencer's CommitRequest",
    ];

    public static TheoryData<string> Faults => [.. TransactionFault.All.Keys];

    [Fact]
    public void Transactions_UnderAllFaults_AreStrictlySerializable_AndEnd()
    {
        var summary = Seeds.Run(UsualSeeds, world => TransactionWorld.Run(world));
        output.WriteLine(summary.ToString());
        Seeds.AssertCovered(
            summary,
            "Committed", "Unknown", "Aborted Wounded", "Aborted SessionLost", "activations", "double activations", "inquiries",
            "decisions in doubt", "declared answers", "audits", "snapshots", "Aborted Overtaken", "with registers",
            "failures that rest on a state", "promises met", "lost", "doubled");

        // A tenth of the seeds is too few to crash at every step.
        if (Seeds.Chosen(UsualSeeds).Length >= UsualSeeds)
            Seeds.AssertCovered(summary, Steps.Select(step => $"crash at {step}"));
    }

    [LongestFact]
    public void Transactions_OverBorrowedItems_UnderAllFaults_AreStrictlySerializable_AndAllIsReturned()
    {
        var summary = Seeds.Run(UsualSeeds / 2, world => TransactionWorld.Run(world, new TransactionFault { Borrows = true }), oneIn: 2);
        output.WriteLine(summary.ToString());
        Seeds.AssertCovered(summary, "declared answers", "recalls", "batches at the home alone", "audits", "snapshots");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Transactions_WithoutFaultsAndTimeouts_NeverWaitForEachOtherInACircle(bool borrows)
    {
        var summary = Seeds.Run(
            UsualSeeds / 8, world => TransactionWorld.Run(world, new TransactionFault { IsCalm = true, Borrows = borrows }), oneIn: 4);
        output.WriteLine(summary.ToString());
    }

    [LongestTheory]
    [MemberData(nameof(Faults))]
    public void PlantedFault_IsFound(string fault)
    {
        var (broken, symptom) = TransactionFault.All[fault];
        var correct = new TransactionFault { IsCalm = broken.IsCalm, Borrows = broken.Borrows };

        Seeds.AssertFinds(
            symptom,
            world => TransactionWorld.Run(world, broken),
            world => TransactionWorld.Run(world, correct),
            limit: 3_000,
            near: fault switch
            {
                "a promise of who knows all writers is taken for the decision" => 182,
                "snapshots are confirmed without a look at the register" => 468,
                _ => 1,
            });
    }
}
