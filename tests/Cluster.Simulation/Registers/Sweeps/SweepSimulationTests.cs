using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>The removal of deleted and expired registers over many schedules.</summary>
public sealed class SweepSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void Sweeps_UnderAllFaults_RepeatNoVersion_LoseNothing_AndBringNothingBack()
    {
        var summary = Seeds.Run(100, world => SweepWorld.Run(world), oneIn: 4);

        output.WriteLine(summary.ToString());
        Assert.All(["sweeps", "sweeps given up", "strong removed", "weaker removed"], what => Assert.True(summary[what] > 0, what));
    }

    [LongTheory]
    [InlineData(SweepFault.ForgetsFloor, "version")]
    [InlineData(SweepFault.SweepsFromQuorum, "version", 126)]
    [InlineData(SweepFault.RemovesBeforeActivation, "version", 219)]
    [InlineData(SweepFault.KeepsWhatSourcesLack, "version", 1366)]
    [InlineData(SweepFault.ServesOldEpochs, "version", 23)]
    [InlineData(SweepFault.TrustsAnyFloor, "twice", 1536)]
    [InlineData(SweepFault.SkipsWeakValues, "lost", 81)]
    [InlineData(SweepFault.MergesBelowFloor, "returned", 88)]
    [InlineData(SweepFault.WritesBelowOrigin, "lost")]
    internal void PlantedFault_IsFound(SweepFault fault, string symptom, int near = 1) =>
        Seeds.AssertFinds(symptom, world => SweepWorld.Run(world, fault), world => SweepWorld.Run(world), 5000, near);
}
