using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers;

/// <summary>Strong registers under faults. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class RegisterSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void StrongRegisters_UnderAllFaults_AreLinearizable()
    {
        var summary = Seeds.Run(400, world => RegisterWorld.Run(world));
        output.WriteLine(summary.ToString());
        Assert.True(summary["reads behind"] > 0, "No read with a bound on versions was ever behind: the bound was not put to the test.");
        Assert.True(summary["reads by votes"] > 0, "No quorum of replicas has ever answered a client itself.");
        Assert.True(summary["overtaken and found"] > 0, "Of no change that was overtaken it was found out what became of it.");
    }

    [Fact]
    public void RegistersInMemory_WithSilosThatForgetAllAtEachCrash_AreLinearizable()
    {
        var summary = Seeds.Run(200, world => RegisterWorld.Run(world, isInMemory: true));
        output.WriteLine(summary.ToString());
        Assert.True(summary["lost disks"] > 0, "No silo ever forgot anything.");
    }

    [Fact]
    public void StrongRegisters_WhoseMapIsLost_AreLinearizable()
    {
        var summary = Seeds.Run(300, world => RegisterWorld.Run(world, losesMap: true));
        output.WriteLine(summary.ToString());
        Assert.True(summary["lost maps"] > 0, "No map was ever lost.");
    }

    [Fact]
    public void StrongRegisters_OnDisksThatAreRolledBackOrDamaged_AreLinearizable()
    {
        var summary = Seeds.Run(200, world => RegisterWorld.Run(world, forgets: true));
        output.WriteLine(summary.ToString());
        Assert.True(summary["rollbacks"] > summary["copies newer than the mark"], "No copy was older than its mark.");
        Assert.True(summary["copies newer than the mark"] > 0 && summary["flipped bits"] > 0, "A kind of loss never happened.");
    }

    [LongTheory]
    [InlineData(PlantedFault.TrustsItsDisk, 193)]
    [InlineData(PlantedFault.IgnoresMark, 1323)]
    [InlineData(PlantedFault.IgnoresCutTail, 1625)]
    internal void PlantedFault_OnDisksThatForget_IsFound(PlantedFault fault, int near) => Seeds.AssertFinds(
        "not linearizable",
        world => RegisterWorld.Run(world, fault, forgets: true),
        world => RegisterWorld.Run(world, forgets: true),
        limit: 3000,
        near);

    [LongTheory]
    [InlineData(PlantedFault.IgnoresVersionBound, "missed", 1428)]
    [InlineData(PlantedFault.VotesWhileEmpty, "not linearizable", 976)]
    [InlineData(PlantedFault.SkipsWriteBack, "not linearizable", 524)]
    [InlineData(PlantedFault.AcceptsOldEpochs, "not linearizable", 542)]
    [InlineData(PlantedFault.ConfirmsOverOpenProposal)]
    [InlineData(PlantedFault.LeadsUnguarded)]
    [InlineData(PlantedFault.AcceptsUnprepared)]
    [InlineData(PlantedFault.AcceptsOwnProposalFirst)]
    [InlineData(PlantedFault.VotesOverOpenProposal)]
    [InlineData(PlantedFault.AnswersBeforeSync)]
    [InlineData(PlantedFault.VotesBeforeCaughtUp)]
    [InlineData(PlantedFault.FoundsWithWhoAnswers)]
    internal void PlantedFault_IsFound(PlantedFault fault, string symptom = "not linearizable", int near = 1)
    {
        var losesMap = fault == PlantedFault.FoundsWithWhoAnswers;

        Seeds.AssertFinds(
            symptom,
            world => RegisterWorld.Run(world, fault, losesMap: losesMap),
            world => RegisterWorld.Run(world, losesMap: losesMap),
            limit: 3000,
            near);
    }
}
