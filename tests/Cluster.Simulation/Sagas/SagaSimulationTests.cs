using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Sagas;

/// <summary>The saga driver and the step barrier under crashes, duplicate activations, and lost, delayed and duplicated messages.</summary>
public sealed class SagaSimulationTests
{
    private static readonly Dictionary<SagaFault, string> Symptoms = new()
    {
        [SagaFault.RunsBeforeDurable] = "took effect before",
        [SagaFault.NoFencing] = "went on after its termination",
        [SagaFault.BelievesRefusals] = "was undone before",
        [SagaFault.CompensatesInOrder] = "was undone before",
        [SagaFault.TakesUnknownAsUndone] = "which is Compensated, is Failed",
        [SagaFault.BarrierUndoesWhatNeverWas] = "is in effect -1 times",
        [SagaFault.BarrierLetsHangingTriesIn] = "is Compensated and in effect",
        [SagaFault.BarrierForgetsDuplicates] = "is in effect 2 times",
        [SagaFault.MessagesWithoutKey] = "took effect twice",
        [SagaFault.RestartsWaitsAtTakeover] = "began again",
        [SagaFault.DropsEarlySignals] = "said True to signal",
        [SagaFault.ReplacesSignals] = "said False to signal",
        [SagaFault.AcceptsLateSignals] = "took a signal after its due time",
        [SagaFault.AnswersBeforeDurable] = "was acknowledged, and the saga has not ended",
        [SagaFault.TerminationHidesAttempts] = "is Refused and in effect",
        [SagaFault.RunsChangedBuild] = @"is compensated and step \d+ is done",
        [SagaFault.AbandonsChildren] = "was undone while its child ran",
        [SagaFault.HidesTerminationFromParent] = @"^saga \d has not ended",
    };

    [Fact]
    public void Sagas_UnderFaults_EndCompletedOrCompensatedWithEachEffectOnce()
    {
        var summary = Seeds.Run(3000, world => SagaWorld.Run(world));
        TestContext.Current.TestOutputHelper?.WriteLine(summary.ToString());

        Seeds.AssertCovered(
            summary,
            "crashes", "lost", "doubled", "Completed", "Compensated", "Terminated", "refused", "compensations", "skips",
            "delays", "signals", "early signals", "repeated signals", "late signals", "time-outs", "interrupted waits",
            "signals while paused", "late while paused", "children Done", "children Refused", "children Skipped", "children canceled");
    }

    public static TheoryData<SagaFault> Faults() => [.. Enum.GetValues<SagaFault>().Where(fault => fault != SagaFault.None)];

    [Theory]
    [MemberData(nameof(Faults))]
    public void Sagas_WithAPlantedFault_AreFoundOut(SagaFault fault) =>
        Seeds.AssertFinds(Symptoms[fault], world => SagaWorld.Run(world, fault), world => SagaWorld.Run(world), 2000);

    [Fact]
    public void Simulation_OfOneSeed_IsDeterministic()
    {
        var (one, other) = (new World(5), new World(5));
        SagaWorld.Run(one);
        SagaWorld.Run(other);
        Assert.Equal(one.Fingerprint, other.Fingerprint);
    }
}
