using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>The saga driver and the step barrier under crashes, duplicate activations, and lost, delayed and duplicated messages.</summary>
public sealed class SagaSimulationTests
{
    [Fact]
    public void Sagas_UnderFaults_EndCompletedOrCompensatedWithEachEffectOnce()
    {
        var summary = Seeds.Run(3000, world => SagaWorld.Run(world));
        TestContext.Current.TestOutputHelper?.WriteLine(summary.ToString());

        // Verify that the runs covered every case.
        string[] expected =
        [
            "crashes", "lost", "doubled", "Completed", "Compensated", "Terminated", "refused", "compensations", "skips",
            "delays", "signals", "early signals", "repeated signals", "late signals", "time-outs", "interrupted waits",
            "signals while paused", "late while paused", "children Done", "children Refused", "children Skipped", "children canceled",
        ];
        foreach (var what in expected)
            Assert.True(summary[what] > 0 || Seeds.Chosen(3000).Length < 500, $"{what}: {summary}");
    }

    public static TheoryData<SagaFault> Faults() => [.. Enum.GetValues<SagaFault>().Where(fault => fault != SagaFault.None)];

    [Theory]
    [MemberData(nameof(Faults))]
    public void Sagas_WithAPlantedFault_AreFoundOut(SagaFault fault) =>
        Assert.NotNull(Seeds.FindFailure(2000, world => SagaWorld.Run(world, fault), _ => true));

    [Fact]
    public void Simulation_OfOneSeed_IsDeterministic()
    {
        var (one, other) = (new World(5), new World(5));
        SagaWorld.Run(one);
        SagaWorld.Run(other);
        Assert.Equal(one.Fingerprint, other.Fingerprint);
    }
}
