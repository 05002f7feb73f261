namespace Cluster.Registers;

/// <summary>Specifies the guarantee of a register operation. See <see cref="ConsistencyLevel"/>.</summary>
public enum ConsistencyKind
{
    /// <summary>The operation is linearizable.</summary>
    Strong,

    /// <summary>A read is no staler than a specified bound.</summary>
    BoundedStaleness,

    /// <summary>A read returns what the session has already seen, or something newer.</summary>
    Session,

    /// <summary>Any replica serves the operation. All replicas converge after the last write.</summary>
    Eventual,

    /// <summary>Any replica serves the operation, and acknowledges a write from memory.</summary>
    Weak,

    /// <summary>The caller specifies how many replicas must reply.</summary>
    Replicas,
}
