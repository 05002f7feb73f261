using Cluster.Simulation.Engine;
using Cluster.Streams.Protocol;

namespace Cluster.Simulation.Streams;

/// <summary>Joins emit each pair exactly once, despite crashes.</summary>
public sealed class JoinSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 5;
    private const int SeedsUntilFound = 100;

    [LongTheory]
    [InlineData("interval")]
    [InlineData("as of upserts")]
    [InlineData("as of changes")]
    [InlineData("latest")]
    [InlineData("running groups")]
    public void Joins_WhoseSilosAndDriversDie_EqualNestedLoops(string kind)
    {
        var summary = Seeds.Run(UsualSeeds, world => new JoinScenario(world, StreamRules.Standard).Run(kind));

        output.WriteLine(summary.ToString());
        Assert.True(summary["deaths"] > 0 && summary["pairs"] > 0, summary.ToString());
    }

    [LongestTheory]
    [InlineData("does not store matches", "interval")]
    [InlineData("acts at the watermark", "interval")]
    [InlineData("acts at the watermark", "as of changes")]
    [InlineData("reads events before tables", "latest")]
    public void PlantedFault_IsFound(string fault, string kind) => Seeds.AssertFinds(
        "^pairs:",
        world => new JoinScenario(world, new Faulty(fault)).Run(kind),
        world => new JoinScenario(world, StreamRules.Standard).Run(kind),
        SeedsUntilFound);

    private sealed class Faulty(string fault) : StreamRules
    {
        public override bool StoresMatches => fault != "does not store matches";

        public override bool LoadsTablesFirst => fault != "reads events before tables";

        public override bool JoinHasPassed(long watermark, long time) =>
            time < watermark || (time == watermark && fault == "acts at the watermark");
    }
}
