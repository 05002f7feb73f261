namespace Cluster.Simulation.Registers.Eventual;

/// <summary>A fault planted in the protocol's host, to verify that the checkers detect it.</summary>
internal enum EventualFault
{
    None,

    /// <summary>Replicas skip both hinted handoff and Merkle tree comparison.</summary>
    NeverRepairs,

    /// <summary>A replica serves a read even if it lags behind the session token.</summary>
    IgnoresTokensOnRead,

    /// <summary>A write gets its timestamp from a clock that was not advanced to the session token.</summary>
    IgnoresTokensOnWrite,

    /// <summary>Changes are sent before they are durable.</summary>
    SendsBeforeSync,
}
