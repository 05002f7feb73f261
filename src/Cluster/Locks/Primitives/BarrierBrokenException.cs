namespace Cluster.Locks;

/// <summary>
/// Thrown to every participant of a barrier when one participant is lost, so the phase can never complete. The message names the lost
/// participant. The barrier can be joined again after all participants have left.
/// </summary>
[GenerateSerializer, Alias("Cluster.Locks.BarrierBrokenException")]
public sealed class BarrierBrokenException : ClusterException
{
    /// <summary>Initializes the exception with a message.</summary>
    public BarrierBrokenException(string message) : base(message)
    {
    }
}
