namespace Cluster.Registers;

/// <summary>
/// Thrown when a majority of a register's replicas cannot be reached in time, because silos are down or the caller is on the minority side
/// of a partition. Also thrown when the operation expires in the queue of an overloaded process. <see cref="MayHaveTakenEffect"/>
/// indicates whether a write may still have happened.
/// </summary>
[GenerateSerializer, Alias("Cluster.Registers.QuorumUnreachableException")]
public sealed class QuorumUnreachableException : ClusterException
{
    /// <summary>Initializes the exception with a message and whether the operation may have taken effect.</summary>
    public QuorumUnreachableException(string message, bool mayHaveTakenEffect) : base(message) => MayHaveTakenEffect = mayHaveTakenEffect;

    /// <summary>
    /// Gets whether the operation may have taken effect. If false, it had no effect and never will. If true, replicas were sent the write
    /// but did not reply, so it may have taken effect, may still do so, or may never do so. Always false for reads.
    /// </summary>
    [Id(0)]
    public bool MayHaveTakenEffect { get; }
}
