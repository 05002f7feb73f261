using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Prefixes;

/// <summary>Watches of a prefix under crashes, lost commits, lost answers, removals, restores and expiry.</summary>
public sealed class PrefixSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void PrefixWatch_UnderAllFaults_ListsAllAndLosesNoLastValue()
    {
        var summary = Seeds.Run(500, world => PrefixWorld.Run(world));
        output.WriteLine(summary.ToString());
        Assert.All(["crashes", "restores", "removals", "expiries", "events"], what => Assert.True(summary[what] > 0, $"No {what}."));
    }

    [Theory]
    [InlineData(PrefixFault.TrustsOneReplica, "listing lacks")]
    [InlineData(PrefixFault.ForgetsOpenChanges, "is lost", 422)]
    [InlineData(PrefixFault.FeedsOnlyCommits, "is lost")]
    [InlineData(PrefixFault.ReliesOnTombstones, "is lost")]
    [InlineData(PrefixFault.IgnoresEpochs, "is lost")]
    [InlineData(PrefixFault.IgnoresExpiry, "is lost")]
    [InlineData(PrefixFault.IgnoresRestarts, "is lost", 2070)]
    internal void PlantedFault_IsFound(PrefixFault fault, string symptom, int near = 1) =>
        Seeds.AssertFinds(symptom, world => PrefixWorld.Run(world, fault), world => PrefixWorld.Run(world), 5000, near);
}
