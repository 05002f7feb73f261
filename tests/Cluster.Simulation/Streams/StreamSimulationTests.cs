using Cluster.Simulation.Engine;
using Cluster.Streams.Protocol;

namespace Cluster.Simulation.Streams;

/// <summary>Streams count each event exactly once, despite crashes. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class StreamSimulationTests(ITestOutputHelper output)
{
    private const int UsualSeeds = 40;
    private const int SeedsUntilFound = 2_000;
    private const string WrongView = "^view:";
    private const string Lost = @"Missing: \w.* Too many: \.$";
    private const string Doubled = @"^(?!view).* Missing: \. Too many: \w";

    [Fact]
    public void Stream_WhoseSilosAndDriversDie_CountsEachEventOnce()
    {
        var summary = Seeds.Run(UsualSeeds, world => StreamScenario.Run(world, StreamRules.Standard));

        output.WriteLine(summary.ToString());
        Assert.True(summary["deaths"] > 0 && summary["recoveries"] > 0 && summary["late"] > 0 && summary["views"] > 0, summary.ToString());
    }

    [LongTheory]
    [InlineData("reads on before alignment", WrongView)]
    [InlineData("publishes before the commit", Doubled, 68)]
    [InlineData("takes what belongs to an earlier run", WrongView, 13)]
    [InlineData("does not republish after a takeover", Lost, 163)]
    [InlineData("shows what is not committed", WrongView)]
    [InlineData("does not fence old drivers", Lost, 166)]
    public void PlantedFault_IsFound(string fault, string symptom, int near = 1)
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

        Seeds.AssertFinds(
            symptom,
            world => StreamScenario.Run(world, rules, isFenced: rules != StreamRules.Standard),
            world => StreamScenario.Run(world, StreamRules.Standard),
            SeedsUntilFound,
            near);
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
