namespace Cluster.Sagas;

internal enum SagaAction
{
    Retry,
    Skip,
    Cancel,

    /// <summary>Never sent to <see cref="ISagaGrain.InterveneAsync"/>: earlier silos take any unknown action for a cancel.</summary>
    Terminate,
}
