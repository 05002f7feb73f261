using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Eventual;

/// <summary>The weaker consistency levels under faults. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class EventualSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void EventualRegisters_UnderAllFaults_ConvergeAndKeepEverySessionsPromises()
    {
        var summary = Seeds.Run(400, world => EventualWorld.Run(world));
        output.WriteLine(summary.ToString());
        Assert.True(summary["refused reads"] > 0, "No replica ever lagged behind a session: the sessions were not put to the test.");
    }

    [Theory]
    [InlineData(EventualFault.NeverRepairs, "still differ")]
    [InlineData(EventualFault.IgnoresTokensOnRead, @"^Session \d+ read")]
    [InlineData(EventualFault.IgnoresTokensOnWrite, @"^Session \d+ wrote")]
    [InlineData(EventualFault.SendsBeforeSync, "^The counters show")]
    internal void PlantedFault_IsFound(EventualFault fault, string symptom) =>
        Seeds.AssertFinds(symptom, world => EventualWorld.Run(world, fault), world => EventualWorld.Run(world), 3000);
}
