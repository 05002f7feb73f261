namespace Cluster.Sagas;

/// <summary>A step as its saga defines it.</summary>
internal sealed record DefinedStep
{
    public required string Name { get; init; }

    /// <summary>The name used in the step's key: the branch's name for a confirmation, otherwise the step's own.</summary>
    public required string Branch { get; init; }

    public required int Stage { get; init; }

    public required SagaOperation Operation { get; init; }

    public required SagaStepOptions Options { get; init; }

    public required StepBody RunAsync { get; init; }

    public StepBody? CompensateAsync { get; init; }

    public bool IsPivot { get; init; }

    /// <summary>The step's wait, or null for an action.</summary>
    public DefinedWait? Wait { get; init; }

    public DefinedChild? Child { get; init; }

    public SagaStepKind Kind => Wait?.Kind ?? SagaStepKind.Action;

    /// <summary>The step with the body for a signal. Each attempt gets its own copy of the payload.</summary>
    public DefinedStep Receiving(SagaSignal signal) => this with
    {
        RunAsync = (identity, attempt, services, serializer, data, cancellationToken) =>
            Wait!.Receive!(signal)(identity, attempt, services, serializer, data, cancellationToken),
    };
}
