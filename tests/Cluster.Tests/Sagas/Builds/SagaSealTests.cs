using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Tests.Sagas.Builds;

/// <summary>Release 0.3.0 runs a saga that is stored with one extra step, and leaves one with two alone.</summary>
public sealed class SagaSealTests
{
    [Fact]
    public void Saga_WithAnUncheckedSignal_HasASecondSeal_UntilASiloHasCheckedIt()
    {
        var now = DateTimeOffset.UnixEpoch;
        var record = new SagaRecord
        {
            Kind = "order",
            Version = 1,
            Incarnation = "123456789abc",
            Steps = [new StepRecord { Name = "go", Kind = SagaStepKind.Signal }],
            Data = [],
            StartedAt = now,
        };
        var paused = new SagaDriver(Guid.NewGuid(), SagaPlan.Missing, record, isNew: false);

        Assert.Null(paused.Signal(0, new SagaSignal("go", "1", "ada", now)));
        var stored = paused.Desired.Sealed();
        var continued = SagaBuilds.Adopt(new SagaPlan([new PlannedStep("go", 0, CanCompensate: false)], 1), stored.Unsealed());

        Assert.Equal((3, 2), (stored.Steps.Count, continued.Sealed().Steps.Count));
    }
}
