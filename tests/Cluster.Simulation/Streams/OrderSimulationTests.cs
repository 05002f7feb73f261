using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Streams;

/// <summary>A sink receives the same results in the same order on one silo and on three.</summary>
public sealed class OrderSimulationTests
{
    public static TheoryData<string> Operators => [.. OrderScenario.Operators];

    [LongestTheory]
    [MemberData(nameof(Operators))]
    public void RandomChain_OnThreeSilos_EqualsOneSiloAndTheSourceTable(string last) =>
        Assert.True(Seeds.Run(1, world => new OrderScenario(world, last).Run(), oneIn: 10)["results"] > 0);

    [LongTheory]
    [InlineData("process")]
    [InlineData("as of")]
    [InlineData("unmatched")]
    public void RandomChain_FromAStateWithoutStamps_EmitsEachResultOnce(string last) =>
        Assert.True(Seeds.Run(1, world => new OrderScenario(world, last).RunFromStateWithoutStamps(), oneIn: 10)["deaths"] > 0);

    [LongestTheory]
    [MemberData(nameof(Operators))]
    public void RandomChain_WithoutStamps_IsFoundToDiffer(string last) => Seeds.AssertFinds(
        last == "shared key" ? "differs from the source table" : "differs from one silo",
        world => new OrderScenario(world, last).Run(hasStamps: false),
        world => new OrderScenario(world, last).Run(),
        limit: 50);
}
