namespace Cluster.Sagas;

/// <summary>
/// Specifies what an attempt of a step does. A participant's barrier distinguishes these operations. See <see cref="StepLedger"/>.
/// </summary>
public enum SagaOperation
{
    /// <summary>Runs a step, or tries a branch.</summary>
    Run,

    /// <summary>Confirms a branch whose try succeeded.</summary>
    Confirm,

    /// <summary>Compensates a step, or cancels a branch.</summary>
    Compensate,
}
