using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Pushed;

/// <summary>Events that are pushed to silos that crash, and to one that loses its disk.</summary>
public sealed class PushedSimulationTests
{
    [Fact]
    public void AcknowledgedEvents_AreReadOnce()
    {
        var summary = Seeds.Run(300, world => new PushedWorld(world, PushedFault.None).Run());

        Assert.True(summary["acknowledged"] > 0 && summary["crashes"] > 0 && summary["returns"] > 0, summary.ToString());
    }

    [Theory]
    [InlineData(PushedFault.AcknowledgesAlone, "never read")]
    [InlineData(PushedFault.KeepsItsLog, "never read")]
    public void BrokenRule_IsFound(PushedFault fault, string symptom) =>
        Seeds.AssertFinds(
            symptom, world => new PushedWorld(world, fault).Run(), world => new PushedWorld(world, PushedFault.None).Run(), 300);
}
