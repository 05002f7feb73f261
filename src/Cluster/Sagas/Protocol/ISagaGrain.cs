namespace Cluster.Sagas;

/// <summary>Drives one saga until it ends. The grain key is the saga's ID.</summary>
[Alias("Cluster.Sagas.ISagaGrain")]
internal interface ISagaGrain : IGrainWithStringKey
{
    /// <summary>Stores and starts the saga, unless it exists. Returns whether this request started it.</summary>
    /// <returns>Null if the grain moves to a silo that has the kind. Call it through <see cref="SagaMoves.FollowAsync"/>.</returns>
    /// <exception cref="ArgumentException">
    /// The kind is unknown or differs from the existing saga's, or the state is unreadable or too large.
    /// </exception>
    [Alias("Start"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool?> StartAsync(SagaStart start, CancellationToken cancellationToken);

    /// <summary>Makes the checks of <see cref="StartAsync"/> but stores nothing. Returns whether the saga would be new.</summary>
    /// <inheritdoc cref="StartAsync" path="/exception|/returns"/>
    [Alias("CheckStart"), Idempotent]
    Task<bool?> CheckStartAsync(SagaStart start, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the saga's status, or null if the saga does not exist. If <paramref name="known"/> is the current revision, first waits up
    /// to <paramref name="wait"/> for a change.
    /// </summary>
    [Alias("GetStatus"), Idempotent]
    Task<SagaStatus?> GetStatusAsync(string? known, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Returns the status as soon as the saga has ended, or after <paramref name="wait"/>. Null if there is no saga.</summary>
    [Alias("GetEnd"), Idempotent]
    Task<SagaStatus?> GetEndAsync(TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>Returns the runs of all steps by start time, or null if the saga does not exist.</summary>
    [Alias("GetHistory"), Idempotent]
    Task<IReadOnlyList<SagaStepRun>?> GetHistoryAsync(CancellationToken cancellationToken);

    /// <summary>Retries, skips or cancels; returns when that is durable.</summary>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">The saga's current state does not allow the action.</exception>
    [Alias("Intervene")]
    Task InterveneAsync(SagaOrder order, CancellationToken cancellationToken);

    /// <summary>Gives the saga a signal; returns when that is durable.</summary>
    /// <exception cref="ArgumentException">The saga has no such signal, or the payload has the wrong shape.</exception>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">The saga no longer accepts the signal.</exception>
    [Alias("Signal"), Idempotent]
    Task SignalAsync(SagaSignal signal, string? ifMatch, CancellationToken cancellationToken);

    /// <summary>Ends the saga without compensation, whether or not the silo has its code; returns when that is durable.</summary>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">The saga has ended.</exception>
    [Alias("Terminate")]
    Task TerminateAsync(SagaOrder order, CancellationToken cancellationToken);

    /// <summary>Starts this saga as a child, unless it exists; returns when that is durable.</summary>
    /// <inheritdoc cref="StartAsync" path="/returns"/>
    [Alias("StartChild"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool?> StartChildAsync(SagaStart start, int version, SagaParent parent, CancellationToken cancellationToken);

    /// <summary>Rolls this child saga back if that is still possible; returns when the decision is durable.</summary>
    [Alias("CancelChild"), Idempotent]
    Task CancelChildAsync(CancellationToken cancellationToken);

    /// <summary>Gives this saga the outcome of a child; returns when that is durable or no longer needed.</summary>
    [Alias("ReportChild"), Idempotent]
    Task ReportChildAsync(ChildReport report, CancellationToken cancellationToken);

    /// <summary>Ensures that the saga has a driver. Does nothing if the saga does not exist.</summary>
    /// <returns>The time until which the saga needs no call, or null.</returns>
    [Alias("Resume"), Idempotent, ResponseTimeout("00:00:05")]
    Task<DateTimeOffset?> ResumeAsync(CancellationToken cancellationToken);
}

/// <summary>A request to start a saga, with its state in one of two forms.</summary>
/// <param name="Kind">The saga's name.</param>
/// <param name="Request">A unique request ID, so that a retry can learn whether this request started the saga.</param>
/// <param name="Serialized">The state as Orleans' serializer wrote it.</param>
/// <param name="Json">The state as JSON.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaStart")]
internal sealed record SagaStart(
    [property: Id(0)] string Kind, [property: Id(1)] string Request, [property: Id(2)] byte[]? Serialized, [property: Id(3)] string? Json);

/// <summary>The saga and the step that wait for a child saga.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaParent")]
internal sealed record SagaParent([property: Id(0)] string Id, [property: Id(1)] string Incarnation, [property: Id(2)] int Step);

/// <summary>The outcome and the final state of a child saga.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.ChildReport")]
internal sealed record ChildReport(
    [property: Id(0)] SagaParent Parent,
    [property: Id(1)] SagaState Outcome,
    [property: Id(2)] string? Failure,
    [property: Id(3)] byte[] Data);

/// <summary>An operator's request.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaOrder")]
internal sealed record SagaOrder(
    [property: Id(0)] SagaAction Action, [property: Id(1)] string? Step, [property: Id(2)] string By, [property: Id(3)] string Reason)
{
    [Id(4)]
    public string? IfMatch { get; init; }
}

internal enum SagaAction
{
    Retry,
    Skip,
    Cancel,
    Terminate,
}
