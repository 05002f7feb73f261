using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Simulation.Sagas;

/// <summary>The messages between a parent saga and its child, as the grain handles them.</summary>
internal sealed partial class SagaActivation
{
    public void Receive(SagaRequest request, Action acknowledge) => Decide(driver => Apply(driver, request), refusal =>
    {
        if (refusal is null)
            acknowledge();
    });

    private string? Apply(SagaDriver driver, SagaRequest request)
    {
        if (driver.IsPaused)
            return "paused";

        if (request.Purpose == MessagePurpose.CancelChild)
        {
            _ = driver.Cancel("parent", "it rolls back", Now);
        }
        else if (request.Purpose == MessagePurpose.ReportToParent && saga.ChildStep is { } step)
        {
            switch (driver.Desired.Steps[step])
            {
                case { Child: ChildPhase.None }:
                    return "this activation is behind";
                case { AwaitsChild: true } when request.Outcome == SagaState.Completed:
                    driver.Succeeded(step, data => [.. data, (byte)step, 1], [], Now);
                    break;
                case { AwaitsChild: true }:
                    driver.ChildFailed(step, request.Outcome, "failed", Now);
                    break;
            }
        }

        return null;
    }
}
