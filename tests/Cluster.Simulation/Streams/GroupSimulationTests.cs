using Cluster.Simulation.Engine;
using Cluster.Streams.Protocol;

namespace Cluster.Simulation.Streams;

/// <summary>Top-N results and expiring groups depend only on the committed events and the watermark, despite crashes.</summary>
public sealed class GroupSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public void TopsAndExpiringGroups_WhoseSilosAndDriversDie_EqualLinq()
    {
        var summary = Seeds.Run(20, world => GroupScenario.Run(world, StreamRules.Standard));

        output.WriteLine(summary.ToString());
        Assert.True(summary["deaths"] > 0 && summary["views"] > 0, summary.ToString());
    }

    [LongestTheory]
    [InlineData(nameof(StreamRules.RefillsTops), "^top of equal rows")]
    [InlineData(nameof(StreamRules.StoresRemovedPairs), "^top shops,")]
    [InlineData(nameof(StreamRules.ExpiresBetweenEvents), "^expiring counts,")]
    [InlineData(nameof(StreamRules.KeepsEventsAfterExpiry), "^expiring counts,")]
    public void PlantedFault_IsFound(string rule, string symptom) => Seeds.AssertFinds(
        symptom, world => GroupScenario.Run(world, new Without(rule)), world => GroupScenario.Run(world, StreamRules.Standard), 2_000);

    private sealed class Without(string rule) : StreamRules
    {
        public override bool RefillsTops => rule != nameof(RefillsTops);

        public override bool StoresRemovedPairs => rule != nameof(StoresRemovedPairs);

        public override bool ExpiresBetweenEvents => rule != nameof(ExpiresBetweenEvents);

        public override bool KeepsEventsAfterExpiry => rule != nameof(KeepsEventsAfterExpiry);
    }
}
