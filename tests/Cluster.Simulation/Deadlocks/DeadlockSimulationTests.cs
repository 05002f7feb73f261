using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Deadlocks;

/// <summary>Deadlock detection across locks and transactions. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class DeadlockSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 100;
    private const int SeedsUntilFound = 2_000;

    [LongestFact]
    public void Deadlocks_AreFoundWithinASecond_AndOnlyDeadlockedWaitersAreRefused()
    {
        var summary = Seeds.Run(UsualSeeds, world => DeadlockWorld.Run(world, new DeadlockScenario()));

        output.WriteLine(summary.ToString());
        Assert.True(
            summary["victims over items"] > 0 && summary["victims"] > summary["victims over items"] && summary["abandoned"] > 0,
            summary.ToString());
    }

    [LongestFact]
    public void Deadlocks_WithMessagesThatAreLate_OnlyDeadlockedWaitersAreRefused()
    {
        var summary = Seeds.Run(UsualSeeds, world => DeadlockWorld.Run(world, DeadlockScenario.Late));

        output.WriteLine(summary.ToString());
        Assert.True(summary["victims over items"] > 0, summary.ToString());
    }

    [LongestTheory]
    [InlineData("LooksOnce", true, "in no circle")]
    [InlineData("AsksNoClient", true, "in no circle", 454)]
    [InlineData("AsksNoCoordinator", true, "in no circle")]
    [InlineData("WaitsForWhatIsOver", false, "in no circle")]
    [InlineData("RefusesAll", false, "in no circle")]
    [InlineData("SeesNoItems", false, "no victim was chosen")]
    [InlineData("DropsItemNotifications", false, "no victim was chosen", 139)]
    [InlineData("KnowsNoCaller", false, "no victim was chosen")]
    public void PlantedFault_IsFound(string fault, bool isLate, string symptom, int near = 1)
    {
        var correct = isLate ? DeadlockScenario.Late : new DeadlockScenario();
        var faulty = correct with { Fault = Enum.Parse<DeadlockFault>(fault) };

        Seeds.AssertFinds(
            symptom, world => DeadlockWorld.Run(world, faulty), world => DeadlockWorld.Run(world, correct), SeedsUntilFound, near);
    }
}
