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

    [LongTheory]
    [InlineData(nameof(StreamRules.RefillsTops))]
    [InlineData(nameof(StreamRules.StoresRemovedPairs))]
    [InlineData(nameof(StreamRules.ExpiresBetweenEvents))]
    [InlineData(nameof(StreamRules.KeepsEventsAfterExpiry))]
    public void PlantedFault_IsFound(string rule)
    {
        var found = Seeds.FindFailure(2_000, world => GroupScenario.Run(world, new Without(rule)), _ => true, 1);

        Assert.True(found is not null, $"No seed showed that {rule} is broken.");
        output.WriteLine($"seed {found.Value.Seed}: {found.Value.Failure.Message}");
    }

    private sealed class Without(string rule) : StreamRules
    {
        public override bool RefillsTops => rule != nameof(RefillsTops);

        public override bool StoresRemovedPairs => rule != nameof(StoresRemovedPairs);

        public override bool ExpiresBetweenEvents => rule != nameof(ExpiresBetweenEvents);

        public override bool KeepsEventsAfterExpiry => rule != nameof(KeepsEventsAfterExpiry);
    }
}
