using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Simulation.Sagas;

internal sealed class BrokenRules(SagaFault fault) : SagaRules
{
    public override bool RunsDurableStepsOnly => fault != SagaFault.RunsBeforeDurable;

    public override bool ClaimsFirst => fault != SagaFault.NoFencing;

    public override bool DoubtsRefusals => fault != SagaFault.BelievesRefusals;

    public override bool CompensatesInReverse => fault != SagaFault.CompensatesInOrder;

    public override bool CompensatesUnknown => fault != SagaFault.TakesUnknownAsUndone;

    public override bool KeepsDueTimes => fault != SagaFault.RestartsWaitsAtTakeover;

    public override bool KeepsEarlySignals => fault != SagaFault.DropsEarlySignals;

    public override bool KeepsFirstSignal => fault != SagaFault.ReplacesSignals;

    public override bool RefusesLateSignals => fault != SagaFault.AcceptsLateSignals;

    public override bool DoubtsInterruptedSteps => fault != SagaFault.TerminationHidesAttempts;

    public override bool AwaitsChildren => fault != SagaFault.AbandonsChildren;

    public override bool ReportsTermination => fault != SagaFault.HidesTerminationFromParent;
}
