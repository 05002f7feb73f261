namespace Cluster.Sagas;

/// <summary>An operator's action on a saga. It is stored with the saga for as long as the cluster keeps the saga.</summary>
/// <param name="At">When the action was taken, in UTC.</param>
/// <param name="Action"><c>retry</c>, <c>skip</c>, <c>cancel</c> or <c>terminate</c>.</param>
/// <param name="Step">The name of the step, or null if the action applied to the whole saga.</param>
/// <param name="By">The operator, as named by the caller.</param>
/// <param name="Reason">The reason that the caller gave.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaIntervention")]
public sealed record SagaIntervention(
    [property: Id(0)] DateTimeOffset At,
    [property: Id(1)] string Action,
    [property: Id(2)] string? Step,
    [property: Id(3)] string By,
    [property: Id(4)] string Reason);
