using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Updates;

/// <summary>Combined updates of several clients. See <see cref="Seeds"/> for how to run more seeds.</summary>
public sealed class UpdateSimulationTests
{
    [Fact]
    public void Updates_OfSeveralClients_TakeEffectOneAfterTheOther() => Seeds.AssertCovered(
        Seeds.Run(2000, world => new UpdateWorld(world, UpdateFault.None).Run()), "combined", "refused for a jump", "exceptions", "wipes");

    [Theory]
    [InlineData(UpdateFault.SkipsNoVersions)]
    [InlineData(UpdateFault.CombinesOverAJump)]
    [InlineData(UpdateFault.ComparesOnlyVersions)]
    [InlineData(UpdateFault.ReadsWhatItRemembers)]
    internal void PlantedFault_IsFound(UpdateFault fault) => Seeds.AssertFinds(
        "never held", world => new UpdateWorld(world, fault).Run(), world => new UpdateWorld(world, UpdateFault.None).Run(), limit: 2000);
}
