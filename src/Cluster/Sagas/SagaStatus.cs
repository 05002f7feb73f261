namespace Cluster.Sagas;

/// <summary>The status of a saga at one moment.</summary>
/// <param name="Id">The ID of the saga.</param>
/// <param name="Kind">The kind of saga, which is the name of its class by default.</param>
/// <param name="Version">The version of the steps that the saga runs.</param>
/// <param name="State">The current state of the saga.</param>
/// <param name="Failure">The reason why the saga rolled back or was terminated, or null.</param>
/// <param name="Problem">
/// The reason why the saga cannot make progress, or null. Either the silo's code for the saga is missing or differs from the
/// code that started it, or one of the saga's messages cannot be delivered.
/// </param>
/// <param name="StartedAt">When the saga was accepted, in UTC.</param>
/// <param name="EndedAt">When the saga reached a final state, in UTC, or null.</param>
/// <param name="Data">The state data as JSON. Null in lists, and if the data cannot be written as JSON.</param>
/// <param name="Steps">The steps, in stage order. Empty for ended sagas in lists.</param>
/// <param name="PendingMessages">The number of messages from the saga's steps that are not yet delivered.</param>
/// <param name="Interventions">The last 20 operator actions.</param>
/// <param name="Silo">The silo that runs the saga, or null.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaStatus")]
public sealed record SagaStatus(
    [property: Id(0)] string Id,
    [property: Id(1)] string Kind,
    [property: Id(2)] int Version,
    [property: Id(3)] SagaState State,
    [property: Id(4)] string? Failure,
    [property: Id(5)] string? Problem,
    [property: Id(6)] DateTimeOffset StartedAt,
    [property: Id(7)] DateTimeOffset? EndedAt,
    [property: Id(8)] string? Data,
    [property: Id(9)] IReadOnlyList<SagaStepStatus> Steps,
    [property: Id(10)] int PendingMessages,
    [property: Id(11)] IReadOnlyList<SagaIntervention> Interventions,
    [property: Id(12)] string? Silo)
{
    /// <summary>Gets whether the saga is in a final state. Its messages may still be undelivered.</summary>
    public bool IsFinal => State is SagaState.Completed or SagaState.Compensated or SagaState.Terminated;

    /// <summary>
    /// Gets whether the saga needs an operator's attention: a step keeps failing, or the saga cannot make progress.
    /// </summary>
    public bool NeedsAttention => Problem is not null || Steps.Any(step => step.IsStuck);

    /// <summary>
    /// Gets a tag of the saga's state, its steps' states and its last intervention, for <see cref="SagaHandle.IfMatch"/>. It may be null in
    /// lists.
    /// </summary>
    [Id(30)]
    public string? ETag { get; init; }

    /// <summary>The serialized state, for callers that know its type.</summary>
    [Id(13)]
    internal byte[]? Serialized { get; init; }

    /// <summary>Changes whenever the status changes. Used for long polling.</summary>
    [Id(14)]
    internal string? Revision { get; init; }

    /// <summary>Returns the status without the state data, for lists.</summary>
    internal SagaStatus Summary() => this with { Data = null, Serialized = null };
}
