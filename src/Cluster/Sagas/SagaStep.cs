using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Sagas;

/// <summary>The context of one attempt of a step, a confirmation or a compensation.</summary>
public abstract class SagaStep
{
    private readonly ConcurrentBag<string> _applied = [];

    private protected SagaStep(SagaStepIdentity identity, int attempt, IServiceProvider services) =>
        (Identity, Attempt, Services, Cluster) = (identity, attempt, services, services.GetRequiredService<ClusterClient>());

    /// <summary>Gets the ID of the saga.</summary>
    public string SagaId => Identity.SagaId;

    /// <summary>Gets the name of the step. For a confirmation, this is the name of the branch.</summary>
    public string Name => Identity.Name;

    /// <summary>
    /// Gets the unique, stable key of this step in this saga. A participant's barrier (<see cref="StepLedger"/>, <see cref="StepBarrier"/>)
    /// stores it. A step, its confirmation and its compensation share the key and differ in <see cref="Operation"/>.
    /// </summary>
    public string Key => Identity.Key;

    /// <summary>Gets what this attempt does: run the step, confirm it or compensate it.</summary>
    public SagaOperation Operation => Identity.Operation;

    /// <summary>
    /// Gets <see cref="Key"/> and <see cref="Operation"/> as one string, which is the same for every attempt. Use it for services that
    /// accept an idempotency key, such as an <c>Idempotency-Key</c> header or a unique column.
    /// </summary>
    public string IdempotencyKey => $"{Key}/{Identity.Operation.ToString().ToLowerInvariant()}";

    /// <summary>Gets the number of the attempt, starting at 1. Numbering restarts when another silo takes over.</summary>
    public int Attempt { get; }

    /// <summary>Gets the cluster client, for access to grains, registers, locks and transactions.</summary>
    public ClusterClient Cluster { get; }

    /// <summary>Gets the services of this attempt's scope, which is disposed when the step's code returns.</summary>
    public IServiceProvider Services { get; }

    internal SagaStepIdentity Identity { get; }

    /// <summary>Whether this attempt applied an effect, or found it already applied. A refusal then still needs compensation.</summary>
    internal bool HasTakenEffect { get; set; }

    internal SagaStepRefusedException TooLate() =>
        new($"'{Name}' was refused or compensated, or its saga ended, before this attempt arrived.", isClosed: true);

    internal void RecordApplied(string participant) => _applied.Add(participant);

    /// <summary>Refuses a second change at one participant, which its barrier would take for a duplicate of the first.</summary>
    internal void ThrowIfApplied(string participant)
    {
        if (_applied.Contains(participant))
        {
            throw new InvalidOperationException(
                $"{participant} was already changed by '{Name}', and its barrier would skip a second change. Use one ApplyAsync for both.");
        }
    }
}
