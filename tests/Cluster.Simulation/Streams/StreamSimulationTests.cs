using Cluster.Simulation.Engine;
using Cluster.Streams.Protocol;

namespace Cluster.Simulation.Streams;

/// <summary>Streams count each event exactly once, despite crashes. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class StreamSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 40;
    private const int SeedsUntilFound = 2_000;

    [Fact]
    public void Stream_WhoseSilosAndDriversDie_CountsEachEventOnce()
    {
        var summary = Seeds.Run(UsualSeeds, world => StreamScenario.Run(world, StreamRules.Standard));

        output.WriteLine(summary.ToString());
        Assert.True(summary["deaths"] > 0 && summary["recoveries"] > 0 && summary["late"] > 0 && summary["views"] > 0, summary.ToString());
    }

    [LongTheory]
    [InlineData("reads on before alignment")]
    [InlineData("publishes before the commit", 68)]
    [InlineData("takes what belongs to an earlier run", 13)]
    [InlineData("does not republish after a takeover", 163)]
    [InlineData("shows what is not committed")]
    [InlineData("does not fence old drivers")]
    public void PlantedFault_IsFound(string fault, int near = 1)
    {
        var rules = fault switch
        {
            "reads on before alignment" => new Unaligned(),
            "publishes before the commit" => new Hasty(),
            "takes what belongs to an earlier run" => new Gullible(),
            "does not republish after a takeover" => new Forgetful(),
            "shows what is not committed" => new Indiscreet(),
            _ => StreamRules.Standard,
        };

        var found = Seeds.FindFailure(
            SeedsUntilFound, world => StreamScenario.Run(world, rules, isFenced: rules != StreamRules.Standard), _ => true, near);

        Assert.True(found is not null, $"{SeedsUntilFound} seeds did not show that the stream {fault}.");
        output.WriteLine($"seed {found.Value.Seed}: {found.Value.Failure.Message}");
    }

    private sealed class Unaligned : StreamRules
    {
        public override bool Aligns => false;
    }

    private sealed class Indiscreet : StreamRules
    {
        public override bool ViewsCommitted => false;
    }

    private sealed class Hasty : StreamRules
    {
        public override bool CommitsFirst => false;
    }

    private sealed class Gullible : StreamRules
    {
        public override bool ChecksRuns => false;
    }

    private sealed class Forgetful : StreamRules
    {
        public override bool RepublishesLastEpoch => false;
    }
}
