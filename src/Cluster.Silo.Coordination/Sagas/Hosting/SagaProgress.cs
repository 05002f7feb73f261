using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Answers from strong reads of the sagas' records, because an activation's copy may be out of date.</summary>
internal sealed class SagaProgress(ClusterRegisters registers) : ISagaProgress
{
    public Task<IReadOnlyList<string>> FindEndedAsync(IReadOnlyCollection<string> keys) => FindAsync(keys, HasEnded);

    public Task<IReadOnlyList<string>> FindClosedAsync(IReadOnlyCollection<string> keys) => FindAsync(keys, IsClosed);

    private static bool IsClosed(SagaRecord? record, StepKey key) =>
        HasEnded(record, key) || record!.Steps.First(step => step.Name == key.Branch).State
            is SagaStepState.Compensating or SagaStepState.Compensated or SagaStepState.CompensationSkipped;

    /// <summary>A record is stored before the first step runs. If it is missing or of another incarnation, it has expired.</summary>
    private static bool HasEnded(SagaRecord? record, StepKey key) =>
        record is not { IsFinal: false } || record.Incarnation != key.Incarnation;

    private static string RegisterOf(string key) => ReservedNames.Sagas + StepKey.Parse(key).SagaId;

    private async Task<IReadOnlyList<string>> FindAsync(IReadOnlyCollection<string> keys, Func<SagaRecord?, StepKey, bool> matches)
    {
        if (keys.Count == 0)
            return [];

        var records = await registers.ReadReservedAsync<SagaRecord>([.. keys.Select(RegisterOf)], CancellationToken.None);
        return [.. keys.Where(key => matches(records[RegisterOf(key)].Value?.Migrated(), StepKey.Parse(key)))];
    }
}
