using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// Compatibility(0.3.0): Keeps older silos from driving a record that they would damage. They would drop due times and signals, and treat a
/// terminated saga as unfinished. They do not run a saga whose step names differ from their code's, and they log those names. Such a record
/// is therefore stored with an extra step that has an invalid name. Release 0.3.0 removes one such step, and would drop the parent of a
/// child saga, or roll back because of an unchecked signal that it cannot read. Those records get two extra steps.
/// </summary>
internal static class SagaSeal
{
    private static readonly StepRecord Seal = new() { Name = "[only a later version of Cluster can read this saga: upgrade this silo]" };

    /// <summary>The record as it is stored.</summary>
    public static SagaRecord Sealed(this SagaRecord record) =>
        NeedsTwoSeals(record) ? record with { Steps = [.. record.Steps, Seal, Seal] }
        : record.State == SagaState.Terminated || record.Steps.Any(step => step.Kind != SagaStepKind.Action)
            ? record with { Steps = [.. record.Steps, Seal] }
            : record;

    /// <summary>The record as drivers see it.</summary>
    public static SagaRecord Unsealed(this SagaRecord stored) =>
        stored.Steps[^1].Name == Seal.Name ? stored with { Steps = [.. stored.Steps.Where(step => step.Name != Seal.Name)] } : stored;

    private static bool NeedsTwoSeals(SagaRecord record) => record is { Parent: not null, IsSettled: false }
        || (record.State == SagaState.Running && record.Steps.Any(step => step.IsSignalUnchecked));
}
