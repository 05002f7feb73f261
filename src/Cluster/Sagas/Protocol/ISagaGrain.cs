namespace Cluster.Sagas;

/// <summary>One saga; the key is its identity. It drives the saga while that has not ended.</summary>
[Alias("Cluster.Sagas.ISagaGrain")]
internal interface ISagaGrain : IGrainWithStringKey
{
    /// <summary>Makes the saga durable and starts it, unless there is one. Says whether it was this request that started it.</summary>
    /// <exception cref="ArgumentException">
    /// The kind is not known or is another than the saga's, or the state cannot be read or is too large.
    /// </exception>
    [Alias("Start"), Idempotent, ResponseTimeout("00:00:30")]
    Task<bool> StartAsync(SagaStart start, CancellationToken cancellationToken);

    /// <summary>
    /// The saga as it stands, or null when there is none. Answers at once unless <paramref name="known"/> is its revision; then when it
    /// changes, or after <paramref name="wait"/>.
    /// </summary>
    [Alias("GetStatus"), Idempotent]
    Task<SagaStatus?> GetStatusAsync(string? known, TimeSpan wait, CancellationToken cancellationToken);

    /// <summary>How the steps went, in the order in which they began, or null when there is no such saga.</summary>
    [Alias("GetHistory"), Idempotent]
    Task<IReadOnlyList<SagaStepRun>?> GetHistoryAsync(CancellationToken cancellationToken);

    /// <summary>Retries, skips or cancels; returns when that is durable.</summary>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">That cannot be done to the saga as it stands.</exception>
    [Alias("Intervene")]
    Task InterveneAsync(SagaOrder order, CancellationToken cancellationToken);

    /// <summary>Gives the saga a signal; returns when that is durable.</summary>
    /// <exception cref="ArgumentException">The saga has no such signal, or the payload has the wrong shape.</exception>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">The saga does not take the signal any more.</exception>
    [Alias("Signal"), Idempotent]
    Task SignalAsync(SagaSignal signal, CancellationToken cancellationToken);

    /// <summary>Ends the saga without compensation, whether or not the silo has its code; returns when that is durable.</summary>
    /// <exception cref="SagaNotFoundException">There is no such saga.</exception>
    /// <exception cref="SagaInterventionException">The saga has ended.</exception>
    [Alias("Terminate")]
    Task TerminateAsync(SagaOrder order, CancellationToken cancellationToken);

    /// <summary>Starts this saga as a child, unless it exists; returns when that is durable.</summary>
    [Alias("StartChild"), Idempotent, ResponseTimeout("00:00:30")]
    Task StartChildAsync(SagaStart start, int version, SagaParent parent, CancellationToken cancellationToken);

    /// <summary>Rolls this child saga back if that is still possible; returns when the decision is durable.</summary>
    [Alias("CancelChild"), Idempotent]
    Task CancelChildAsync(CancellationToken cancellationToken);

    /// <summary>Gives this saga the outcome of a child; returns when that is durable or no longer needed.</summary>
    [Alias("ReportChild"), Idempotent]
    Task ReportChildAsync(ChildReport report, CancellationToken cancellationToken);

    /// <summary>Sees to it that the saga is driven. Does nothing else, and nothing if there is none.</summary>
    /// <returns>Until when it sleeps and needs no other call, or null. Earlier silos return nothing, which Orleans reads as null.</returns>
    [Alias("Resume"), Idempotent, ResponseTimeout("00:00:05")]
    Task<DateTimeOffset?> ResumeAsync(CancellationToken cancellationToken);
}

/// <summary>A request to start a saga, with its state in one of two forms.</summary>
/// <param name="Kind">The saga's name.</param>
/// <param name="Request">Names the request, so that whoever repeats it is told whether it was this one that started the saga.</param>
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

/// <summary>What an operator orders.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaOrder")]
internal sealed record SagaOrder(
    [property: Id(0)] SagaAction Action, [property: Id(1)] string? Step, [property: Id(2)] string By, [property: Id(3)] string Reason);

internal enum SagaAction
{
    Retry,
    Skip,
    Cancel,

    /// <summary>Never sent to <see cref="ISagaGrain.InterveneAsync"/>: earlier silos take any unknown action for a cancel.</summary>
    Terminate,
}
